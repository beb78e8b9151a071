package runner

var ParseAbout = new(About).parse
