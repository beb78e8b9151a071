package memory

// Render is how episodes keep JSON.
var Render = render
