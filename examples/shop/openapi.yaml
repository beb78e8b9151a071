# What api.py serves. The block servers in company.yaml is imported from this file.
openapi: 3.1.0
info: {title: Print shop, version: "1"}
servers: [{url: "https://shop.example/api"}]
security: [{token: []}]
paths:
  /orders/{order}:
    parameters: [{$ref: "#/components/parameters/order"}]
    get:
      operationId: get_order
      summary: Looks up an order.
      parameters:
        - {name: email, in: query, description: The address that the customer has given., schema: {type: string}}
      responses:
        "200": {description: The order.}
        "404": {description: "There is no such order, or it has another address."}
  /orders/{order}/refunds:
    parameters: [{$ref: "#/components/parameters/order"}]
    post:
      operationId: refund
      summary: Refunds an order, or a part of it.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: {eur: {type: number, exclusiveMinimum: 0}}
              required: [eur]
      responses:
        "201": {description: The refund was made.}
        "422": {description: That is more than is left of what was paid.}
  /customers/{customer}/orders:
    get:
      operationId: list_orders
      summary: Lists the orders of a customer who is signed in.
      parameters:
        - {name: customer, in: path, required: true, schema: {type: string}}
      responses:
        "200": {description: "The orders, by their numbers."}
components:
  parameters:
    order: {name: order, in: path, required: true, description: The order's number., schema: {type: string}}
  securitySchemes:
    token: {type: http, scheme: bearer}
