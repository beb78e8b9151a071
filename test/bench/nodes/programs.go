package nodes

// KeptJavaScript is a node whose seats keep a JavaScript program that echoes.
func KeptJavaScript(program string) Peer {
	const loop = `require('readline').createInterface({input: process.stdin}).on('line', line => { const turn = JSON.parse(line); ` +
		`console.log(JSON.stringify({type: 'done', run: turn.run, reply: turn.events[0].data})) })`
	return tenure("kept", program, `{keep_alive: 5m, exec: [node, -e, "`+loop+`"]}`)
}

// Shell is a node that starts a shell script for each turn.
func Shell(program string) Peer {
	return tenure("shell", program, `{exec: [sh, -c, 'read -r turn; echo ''{"type":"done","reply":"hello"}''']}`)
}
