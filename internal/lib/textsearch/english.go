package textsearch

import (
	"strconv"
	"strings"
	"sync"
)

// functionWords carry grammar rather than meaning: articles, pronouns, prepositions,
// conjunctions, auxiliaries, question words. This class of English words is closed.
var functionWords = set(`
a an the this that these those each every some any no none all both either neither such same other another
i me my mine myself we us our ours ourselves you your yours yourself yourselves he him his himself she her hers herself
it its itself they them their theirs themselves one ones somebody someone something anybody anyone anything
everybody everyone everything nobody nothing
who whom whose which what when where why how whether
be am is are was were been being do does did doing done have has had having
can could will would shall should may might must ought need
not and or but nor so if then than as because while until unless although though since
of at by for with about against between into through during before after above below to from up down in out on off over under
again further once here there just only very too also still already ever now
let lets get gets getting got
isn't aren't wasn't weren't don't doesn't didn't haven't hasn't hadn't can't couldn't won't wouldn't shouldn't mustn't
i'm you're we're they're he's she's it's i've you've we've they've i'd you'd i'll you'll we'll that's what's who's there's
much many more most few less least own
`)

func set(list string) map[string]bool {
	s := map[string]bool{}
	for w := range strings.FieldsSeq(list) {
		s[w] = true
	}
	return s
}

// irregular maps the past forms and plurals that no stemmer derives to their base.
var irregular = forms(`
arise arose arisen, bear bore born borne, beat beaten, become became, begin began begun, bend bent, bind bound
bite bit bitten, bleed bled, blow blew blown, break broke broken, breed bred, bring brought, build built
burn burnt, buy bought, catch caught, choose chose chosen, come came, creep crept, deal dealt, dig dug
draw drew drawn, dream dreamt, drink drank drunk, drive drove driven, eat ate eaten, fall fell fallen, feed fed
feel felt, fight fought, find found, fly flew flown, forbid forbade forbidden, forget forgot forgotten
forgive forgave forgiven, freeze froze frozen, give gave given, go went gone, grow grew grown, hang hung
hear heard, hide hid hidden, hold held, keep kept, kneel knelt, know knew known, lay laid, lead led, lean leant
leap leapt, learn learnt, leave left, lend lent, lose lost, make made, mean meant, meet met, pay paid
prove proven, ride rode ridden, ring rang rung, rise rose risen, run ran, say said, see saw seen, seek sought
sell sold, send sent, sew sewn, shake shook shaken, shine shone, shoot shot, show shown, shrink shrank shrunk
sing sang sung, sink sank sunk, sit sat, sleep slept, slide slid, smell smelt, speak spoke spoken, speed sped
spell spelt, spend spent, spill spilt, spin spun, spoil spoilt, stand stood, steal stole stolen, stick stuck
sting stung, strike struck stricken, swear swore sworn, sweep swept, swell swollen, swim swam swum, swing swung
take took taken, teach taught, tear tore torn, tell told, think thought, throw threw thrown
understand understood, wake woke woken, wear wore worn, weave wove woven, weep wept, win won, wind wound
withdraw withdrew withdrawn, write wrote written, child children, foot feet, goose geese, half halves
knife knives, leaf leaves, life lives, loaf loaves, man men, mouse mice, person people, shelf shelves
thief thieves, tooth teeth, wife wives, wolf wolves, woman women, good better best, bad worse worst
`)

func forms(list string) map[string]string {
	bases := map[string]string{}
	for _, words := range groups(list) {
		for _, form := range words[1:] {
			bases[form] = words[0]
		}
	}
	return bases
}

// groups splits a list of words at its commas and line breaks.
func groups(list string) [][]string {
	var all [][]string
	for group := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' || r == '\n' }) {
		all = append(all, strings.Fields(group))
	}
	return all
}

// lightWords say little about what a question is about, so they count less.
var lightWords = sync.OnceValue(func() map[string]bool {
	return stems(`
want like need know think believe feel happen thing way make take give come go say tell ask use work find keep put try mean seem look see show turn
start begin stop help let become bring leave call set run hold
good bad big small new old long short high low right wrong first last next sure okay ok fine nice great little
finally usually always never often again nowadays actually really currently exactly properly today recently sometimes maybe perhaps please soon late early
mind idea matter case reason kind sort type problem trouble question answer part place point time day week month year people person somebody
possible different certain able allowed supposed best better worse main
`)
})

func stems(list string) map[string]bool {
	s := map[string]bool{}
	for w := range strings.FieldsSeq(list) {
		s[stem(w)] = true
	}
	return s
}

// numbers are found whether they are written in words or in digits.
var numbers = func() map[string]string {
	m := map[string]string{}
	for i, w := range strings.Fields(`zero one two three four five six seven eight nine ten eleven twelve
		thirteen fourteen fifteen sixteen seventeen eighteen nineteen twenty`) {
		m[w] = strconv.Itoa(i)
	}
	return m
}()
