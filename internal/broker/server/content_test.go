package server_test

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// A rawClient speaks NATS by hand, so that no library mends what it sends.
type rawClient struct {
	t *testing.T
	*bufio.Reader
	conn net.Conn
}

func dialRaw(t *testing.T, address string) rawClient {
	t.Helper()
	at, err := url.Parse(address)
	succeed(t, err)
	conn, err := net.Dial("tcp", at.Host)
	succeed(t, err)
	t.Cleanup(func() { _ = conn.Close() })

	password, _ := at.User.Password()
	fmt.Fprintf(conn, "CONNECT {\"verbose\":false,\"headers\":true,\"user\":%q,\"pass\":%q}\r\n", at.User.Username(), password)

	return rawClient{t, bufio.NewReader(conn), conn}
}

// publish sends a message whose first bytes count as its headers, and returns once the server has read it.
func (c rawClient) publish(subject string, content []byte, headers int) {
	c.t.Helper()
	succeed(c.t, c.conn.SetDeadline(time.Now().Add(enough)))
	fmt.Fprintf(c.conn, "HPUB %s %d %d\r\n%s\r\nPING\r\n", subject, headers, len(content), content)

	for {
		line, err := c.ReadString('\n')
		succeed(c.t, err)
		if line == "PONG\r\n" {
			return
		}
		if line == "PING\r\n" {
			_, err = io.WriteString(c.conn, "PONG\r\n")
			succeed(c.t, err)
		}
	}
}

// anyContent returns the bytes of a message, and how many of them are its headers. records are those of a real block.
func anyContent(random *rand.Rand, records []byte) (content []byte, headers int) {
	parts := []string{
		"NATS/1.0", "\r\n", "\r\n", "\r\n\r\n", "\r", "\n", "x", " 503", "\x00", "\xff\xff\xff\xff", "cmp\x01", "ce-id: 1", "{}",
		"Nats-Request-Info:", "Nats-Trace-Dest:", "traceparent:", "Nats-Msg-Id: ", "Nats-Expected-Stream: CREWLET_MAIL\r\n", "Nats-TTL: 1s\r\n",
	}
	if random.IntN(2) == 0 { // half of them begin as they should
		content = []byte("NATS/1.0\r\n")
	}

	for range random.IntN(12) {
		switch random.IntN(12) {
		case 0:
			content = append(content, records[random.IntN(2)*random.IntN(len(records)):]...)
		case 1:
			content = append(content, make([]byte, random.IntN(1<<random.IntN(17)))...)
		case 2:
			for range random.IntN(300) {
				content = append(content, byte(random.Uint32()))
			}
		default:
			content = append(content, parts[random.IntN(len(parts))]...)
		}
	}
	ends := []int{0, len(content), random.IntN(len(content) + 1), random.IntN(len(content) + 1)}
	headers = ends[random.IntN(len(ends))]
	if headers == 1 { // NATS 2.15.4 panics when it republishes such a message; see TestHeadersOfOneByteAreNoDamage
		headers = 0
	}

	return content, headers
}

// requireWhole checks the store of a stopped server, as after a clean stop, as after a kill, and as if it still ran.
func requireWhole(t *testing.T, dir string) {
	t.Helper()
	store := damage.Store(dir)
	for _, when := range []string{"with its seal", "without"} {
		if found, _, err := store.Check(t.Context()); err != nil || len(found) > 0 {
			t.Fatalf("%s: found %v, %v", when, found, err)
		}
		succeed(t, store.Unseal())
	}
	if found, err := store.Scrub(t.Context(), damage.All, 0); err != nil || len(found) > 0 {
		t.Fatalf("the scrub found %v, %v", found, err)
	}
}

// Else one message would take out all servers.
func TestNoContentLooksLikeDamage(t *testing.T) {
	t.Parallel()
	for seed, start := range []func(testing.TB) *natstest.Brokers{natstest.R1, natstest.R3} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			b := start(t)
			storeAnyContent(t, b, rand.New(rand.NewPCG(uint64(seed), 0)))
			for i := range b.Len() {
				b.Stop(i)
				requireWhole(t, b.ServerConfig(i).StoreDir)
			}
		})
	}
}

func storeAnyContent(t *testing.T, b *natstest.Brokers, random *rand.Rand) {
	t.Helper()
	const messages = 900
	store := b.Store(0)
	storeMail(t, b, store)
	records := awaitInBlock(t, b.ServerConfig(0).StoreDir, "mail-9")

	// NATS writes the end of the headers anew only for a sender without the secret.
	for i := range b.Len() {
		stranger := dialRaw(t, b.Server(i).ClientURL())
		stranger.publish(adasInbox, []byte("N{}"), 1) // anyContent avoids this length
		node := dialRaw(t, b.Server(i).NodeURL())
		for range messages / 3 / b.Len() {
			content, headers := anyContent(random, records)
			stranger.publish(adasInbox, content, headers)
			content, headers = anyContent(random, records)
			node.publish(adasInbox, content, headers)
			content, headers = anyContent(random, records)
			node.publish("crewlet.fleet."+strings.Repeat("x", 1+random.IntN(300)), content, headers)
		}
	}

	for stream, sent := range map[events.Stream]uint64{events.StreamMail: messages * 2 / 3, events.StreamFleet: messages / 3} {
		poll.Until(t, enough, 100*time.Millisecond, "most messages are stored", func() bool {
			info, err := store.Stream(stream).Info(t.Context())
			return err == nil && info.Last > sent*2/3
		})
	}
	awaitCurrent(t, b)
	succeed(t, store.Close())
}

// awaitInBlock returns a server's first block of mail, once that has the text.
func awaitInBlock(t *testing.T, storeDir, text string) (block []byte) {
	t.Helper()
	poll.Until(t, enough, 50*time.Millisecond, "the mail is on the disk", func() bool {
		block, _ = os.ReadFile(filepath.Join(storeDir, "jetstream", firstMailBlock))
		return bytes.Contains(block, []byte(text))
	})

	return block
}

// NATS stores them before it panics. FLEET republishes nothing, so it gets that far without.
func TestHeadersOfOneByteAreNoDamage(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	dialRaw(t, b.Server(0).NodeURL()).publish("crewlet.fleet.x", []byte("NATS"), 1)
	poll.Until(t, enough, 50*time.Millisecond, "the message is stored", func() bool {
		info, err := store.Stream(events.StreamFleet).Info(t.Context())
		return err == nil && info.Last > 0
	})
	succeed(t, store.Close())
	b.Stop(0)
	requireWhole(t, b.ServerConfig(0).StoreDir)
}

// A client with the secret can create streams of its own.
func TestNoOtherStreamLooksLikeDamage(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	js, err := jetstream.New(dial(t, b.Server(0).NodeURL()))
	succeed(t, err)

	const name = "odd[name"
	_, err = js.CreateStream(t.Context(), jetstream.StreamConfig{Name: name, Subjects: []string{"odd"}, Compression: jetstream.S2Compression, MaxBytes: 120_000})
	succeed(t, err)
	for range 8 { // these fill several blocks
		_, err := js.Publish(t.Context(), "odd", make([]byte, 14_000))
		succeed(t, err)
	}

	dir := b.ServerConfig(0).StoreDir
	poll.Until(t, enough, 50*time.Millisecond, "a block is compressed", func() bool {
		block, _ := os.ReadFile(filepath.Join(dir, "jetstream/$G/streams", name, "msgs/1.blk"))
		return bytes.HasPrefix(block, []byte("cmp"))
	})
	b.Stop(0)
	requireWhole(t, dir)
}

// Release 0.6.0 leaves such a note on each server. Any other note stands, since NATS may have cut the evidence off.
func TestNoteAboutOddHeadersIsVoid(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	storeMail(t, b, store)

	dir := b.ServerConfig(0).StoreDir
	odd := len(awaitInBlock(t, dir, "mail-9"))
	dialRaw(t, b.Server(0).NodeURL()).publish(adasInbox, []byte("NATS/1.0\r\nce-id: 1\r\nodd mail"), 20)
	awaitInBlock(t, dir, "odd mail")
	succeed(t, store.Close())
	b.Stop(0)

	for _, at := range []int{0, odd + 1, odd} {
		note := `[{"File":"` + firstMailBlock + `","What":"no valid record at byte ` + strconv.Itoa(at) + `"}]`
		succeed(t, os.WriteFile(filepath.Join(dir, "jetstream/DAMAGED"), []byte(note), 0o600))
		if found, _, err := damage.Store(dir).Check(t.Context()); err != nil || (len(found) == 0) != (at == odd) {
			t.Errorf("a note about byte %d, with odd headers at %d: found %v, %v", at, odd, found, err)
		}
	}

	b.Start(0)
	if _, err := os.Stat(filepath.Join(dir, "jetstream/DAMAGED")); err == nil {
		t.Error("the note would count again once the mail is purged")
	}
}
