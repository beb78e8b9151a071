package slack

var Render = render
