// @ts-check
// Prints deliveries as JSON, each with the verdict of its sender's own library. It makes no request.
import { createHmac } from "node:crypto";
import { LinearWebhookClient } from "@linear/sdk/webhooks";
import "@shopify/shopify-api/adapters/web-api";
import { ApiVersion, LogSeverity, shopifyApi } from "@shopify/shopify-api";
import Stripe from "stripe";
import { Webhook } from "svix";

/** @typedef {Record<string, string>} Headers */
/** @typedef {{sign(key: string, body: string, at: Date): Headers, verify(body: string, headers: Headers): unknown}} Sender */

const secret = process.argv[2];
const other = "whsec_b3RoZXI=";
const shopify = shopifyApi({
  apiKey: "key", apiSecretKey: secret, hostName: "localhost", isEmbeddedApp: false,
  apiVersion: Object.values(ApiVersion)[0], logger: { level: LogSeverity.Error },
});

/** @type {(prefix: string) => Sender} */
const shop = (prefix) => ({
  sign: (key, body) => Object.fromEntries(Object.entries({
    "hmac-sha256": createHmac("sha256", key).update(body).digest("base64"), topic: "orders/paid",
    "shop-domain": "shop.example", "api-version": "2026-01", "webhook-id": "w", "event-id": "e",
  }).map(([name, value]) => [prefix + name, value])),
  async verify(rawBody, headers) {
    const result = await shopify.webhooks.validate({ rawBody, rawRequest: new Request("http://localhost/", { method: "POST", headers }) });
    if (!result.valid) throw new Error(result.reason);
  },
});

/** @type {[string, Sender][]} Stripe and Svix sign twice, as they do while a secret is rotated. */
const senders = [
  ["stripe", {
    sign(key, payload, at) {
      const [old, current] = [other, key].map((k) => Stripe.webhooks.generateTestHeaderString({ payload, secret: k, timestamp: Math.floor(+at / 1000) }));
      return { "stripe-signature": `${old},${current.split(",")[1]}` };
    },
    verify: (body, headers) => Stripe.webhooks.constructEvent(body, headers["stripe-signature"], secret),
  }],
  ["standard", {
    sign: (key, body, at) => ({
      "svix-id": "msg_1", "svix-timestamp": String(Math.floor(+at / 1000)),
      "svix-signature": [other, key].map((k) => new Webhook(k).sign("msg_1", at, body)).join(" "),
    }),
    verify: (body, headers) => new Webhook(secret).verify(body, headers),
  }],
  ["linear", {
    sign: (key, body) => ({ "linear-delivery": "d", "linear-signature": createHmac("sha256", key).update(body).digest("hex") }),
    verify: (body, headers) => new LinearWebhookClient(secret).verify(Buffer.from(body), headers["linear-signature"]),
  }],
  ["shopify", shop("x-shopify-")],
  ["shopify", shop("shopify-")],
];

const all = [];
for (const [hook, sender] of senders) {
  for (const fault of ["", "key", "body", "age"]) {
    const at = new Date(Date.now() - (fault === "age" ? 3_600_000 : 0));
    const signed = JSON.stringify({ id: "evt_1", object: "event", type: "paid", note: "für 5 €", webhookTimestamp: +at }, null, 2);
    const headers = sender.sign(fault === "key" ? other : secret, signed, at);
    const body = fault === "body" ? signed.replace("5 €", "6 €") : signed;
    const valid = await (async () => sender.verify(body, headers))().then(() => true, () => false);
    if (!fault && !valid) throw new Error(`the library of ${hook} refuses a good delivery`);
    all.push({ hook, body, headers: Object.entries(headers).flat(), valid });
  }
}
console.log(JSON.stringify(all));
