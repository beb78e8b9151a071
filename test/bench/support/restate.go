package main

// agent does the desk's work on Restate: an object for each conversation keeps the history and journals each step. It has
// no memory search, budget, record of turns or previews. Before it stand the constants mocks, prompt and tools.
const agent = `
const restate = require('@restatedev/restate-sdk');
const http = require('http');
const agent = new http.Agent({keepAlive: true});
const {hostname, port: mocksPort} = new URL(mocks);

function post(path, body) {
  return new Promise((resolve, reject) => {
    http.request({hostname, port: mocksPort, path, method: 'POST', agent}, resolve).on('error', reject).end(JSON.stringify(body));
  });
}

async function ask(history) {
  const message = {role: 'assistant', content: ''};
  let rest = '';
  for await (const chunk of await post('/v1/chat/completions', {model: 'm', stream: true, messages: [prompt, ...history], tools})) {
    const events = (rest + chunk).split('\n\n');
    rest = events.pop();
    for (const event of events) {
      const delta = event === 'data: [DONE]' ? undefined : JSON.parse(event.slice(6)).choices[0]?.delta;
      message.content += delta?.content ?? '';
      message.tool_calls ??= delta?.tool_calls;
    }
  }
  return message;
}

async function call({name, arguments: written}) {
  const args = JSON.parse(written);
  if (name === 'shop__note' && args.order < 0) return 'Not done: a rule denies it.';
  let text = '';
  for await (const chunk of await post('/mcp', {jsonrpc: '2.0', id: 1, method: 'tools/call', params: {name, arguments: args}})) text += chunk;
  return JSON.parse(text).result.content[0].text;
}

async function turn(context, mail) {
  const history = (await context.get('history')) ?? [];
  history.push({role: 'user', content: mail.text});
  for (;;) {
    const message = await context.run('model', () => ask(history));
    history.push(message);
    if (!message.tool_calls) {
      context.set('history', history);
      return {reply: message.content};
    }
    for (const c of message.tool_calls) {
      history.push({role: 'tool', tool_call_id: c.id, content: await context.run('tool', () => call(c.function))});
    }
  }
}

const services = [restate.object({name: 'conversation', handlers: {turn}})];
const [host, port] = process.argv[1].split(':');
require('http2').createServer(restate.createEndpointHandler({services})).listen(port, host);
`
