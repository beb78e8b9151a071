/** hostile tries to run, load and disguise things. Only links, which no test follows, name another host. */
export const hostile = [
  '<script>window.ran = 1</script><img src="/loaded" onerror="window.ran = 1"><iframe src="/loaded"></iframe><style>@import "/loaded"</style>',
  'Inline <svg onload="window.ran = 1"> <button>Approve</button> <!-- hidden -->',
  '![pixel](/loaded) ![pixel][ref]', '[ref]: /loaded',
  '[a](javascript:window.ran=1) [b](JaVa&#83;cript:1) [c](data:text/html,x) [d](#home) <javascript:1> [e](https://bank.example@evil.example)',
  '[https://bank.example](https://evil.example/)', '# Waiting for you', 'pay \u202e001\u202c &#x202e; `\u2067code`', '| a |\n|---|\n| <img src=/loaded> |',
].join('\n\n')
