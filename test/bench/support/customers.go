package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/test/bench/nodes"
)

const (
	turnsOfCustomer = 5 // then a new one takes her place
	wordsOfMessage  = 40
)

// message returns the n-th message from the i-th place at the desk.
func message(w nodes.Workload, i, n int) (conversation, body string) {
	return fmt.Sprintf("c-%v-%d-%d", w, i, n/turnsOfCustomer), fmt.Sprintf(`{"text":%q}`, strings.Join(words(wordsOfMessage), ""))
}

// quickMessage returns one for which the model does not wait.
func quickMessage() string {
	return fmt.Sprintf(`{"text":"%s %s"}`, noWaits, strings.Join(words(wordsOfMessage-1), ""))
}

var common = strings.Fields("the my a is it to and of order parcel you your please not was have for with when can we will " +
	"arrive refund thanks address size colour return delivery today week")

// words returns text in which common words and a long tail of rare ones mix. A space ends each.
func words(n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = common[rand.IntN(len(common))] + " "
		if rand.IntN(4) == 0 {
			all[i] = "w" + strconv.FormatInt(int64(rand.ExpFloat64()*1500), 36) + " "
		}
	}
	return all
}
