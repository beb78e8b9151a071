package events_test

import "github.com/seat-tenure/tenure/events"

func addEndings(all map[string]example) {
	add(all, example{
		events.NodeEnded{Node: "node-b", Owner: "node-b:0badcafe", Secret: "5ZQ2JH7VKXW3M6TBN4RCYDFGPA"},
		events.NodeEnded{Node: "b", Owner: "b:00000001", Secret: "s"},
	})
}
