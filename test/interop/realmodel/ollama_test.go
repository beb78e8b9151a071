package realmodel_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// model is served at a URL, below which are /v1/chat/completions and the like.
type model struct{ url, name string }

type object = map[string]any

// post sends a value as JSON, and decodes the response into another.
func post(t *testing.T, url string, request, response any) {
	t.Helper()
	body, _ := json.Marshal(request)
	r, err := http.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Body.Close()
	body, err = io.ReadAll(r.Body)
	if err != nil || r.StatusCode != http.StatusOK || json.Unmarshal(body, response) != nil {
		t.Fatalf("%s answers %s: %.500s (%v)", url, r.Status, body, err)
	}
}

// weights are a repository on Hugging Face, and those of its files that Ollama imports.
type weights struct {
	repository, files string
	template          string // in testdata
	begins            string // each answer
	quantize          string // "" keeps the weights as they are
}

const noThoughts = "<think>\n\n</think>\n\n"

// languageModels are tried in order. The template that comes with SmolLM2 knows no tools, although the model does.
var languageModels = []weights{
	{"Qwen/Qwen3-1.7B-GGUF", "Qwen3-1.7B-Q8_0.gguf", "chatml.tmpl", noThoughts, ""},
	{"Qwen/Qwen3-0.6B-GGUF", "Qwen3-0.6B-Q8_0.gguf", "chatml.tmpl", noThoughts, ""},
	{"HuggingFaceTB/SmolLM2-1.7B-Instruct", "config.json model.safetensors special_tokens_map.json tokenizer.json tokenizer_config.json", "smollm2.tmpl", "", "q8_0"},
}

var embeddingModel = weights{
	repository: "sentence-transformers/all-MiniLM-L6-v2",
	files:      "1_Pooling/config.json config.json model.safetensors modules.json special_tokens_map.json tokenizer.json tokenizer_config.json",
}

var errUnavailable = errors.New("not available")

func (w weights) path(file string) string { return filepath.Join(*cache, w.repository, file) }

// download gets the files that the cache lacks.
func (w weights) download() error {
	for file := range strings.FieldsSeq(w.files) {
		if _, err := os.Stat(w.path(file)); err == nil {
			continue
		}
		url := cmp.Or(os.Getenv("HF_ENDPOINT"), "https://huggingface.co") + "/" + w.repository + "/resolve/main/" + file
		if err := fetch(url, w.path(file)); err != nil {
			return fmt.Errorf("%s: %w", w.repository, err)
		}
	}
	return nil
}

func fetch(url, path string) error {
	r, err := http.Get(url)
	if err != nil {
		return err
	}
	defer r.Body.Close()
	switch r.StatusCode {
	case http.StatusOK:
	case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound:
		return fmt.Errorf("%w (%s)", errUnavailable, r.Status)
	default:
		return errors.New(r.Status)
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	part, err := os.Create(path + ".part")
	if err != nil {
		return err
	}
	_, err = io.Copy(part, r.Body)
	if err = errors.Join(err, part.Close()); err != nil {
		return err
	}
	return os.Rename(part.Name(), path)
}

// startOllama returns the URL of a server that keeps its files in the cache, and talks to nobody else.
func startOllama(t *testing.T) string {
	program, err := exec.LookPath(*ollama)
	if err != nil {
		t.Fatalf("%v: install Ollama, which conda-forge has too, or name it with OLLAMA=path", err)
	}
	address := natstest.FreePorts(t, 1)[0]
	cmd := exec.Command(program, "serve")
	cmd.Env = append(os.Environ(), "HOME="+filepath.Join(*cache, "home"), "OLLAMA_MODELS="+filepath.Join(*cache, "imported"),
		"OLLAMA_HOST="+address, "OLLAMA_NO_CLOUD=1", "OLLAMA_CONTEXT_LENGTH=8192", "OLLAMA_NUM_PARALLEL=1", "OLLAMA_FLASH_ATTENTION=0")
	cmd.WaitDelay = 10 * time.Second
	p := launcher.Run(t, cmd, 20)
	t.Cleanup(func() { p.Stop(syscall.SIGTERM, cmd.WaitDelay) }) // so that Ollama ends its children
	err = p.Ready(t.Context(), 10*time.Minute, 200*time.Millisecond, func() bool {
		r, err := http.Get("http://" + address)
		return err == nil && r.Body.Close() == nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return "http://" + address
}

// load imports weights. It uses the API, because `ollama create` confuses files of one name in different folders.
func (w weights) load(t *testing.T, url, template string, stop ...string) model {
	files := map[string]string{}
	for file := range strings.FieldsSeq(w.files) {
		files[file] = upload(t, url, w.path(file))
	}
	parameters := object{"num_thread": *threads, "repeat_penalty": 1}
	if len(stop) > 0 {
		parameters["stop"] = stop
	}
	name := strings.ToLower(filepath.Base(w.repository))
	post(t, url+"/api/create", object{"model": name, "files": files, "quantize": w.quantize, "template": template, "parameters": parameters, "stream": false}, new(any))
	return model{url, name}
}

func upload(t *testing.T, url, path string) (digest string) {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	sum := sha256.New()
	size, err := io.Copy(sum, file)
	if err != nil {
		t.Fatal(err)
	}
	digest = fmt.Sprintf("sha256:%x", sum.Sum(nil))
	if r, err := http.Head(url + "/api/blobs/" + digest); err == nil && r.Body.Close() == nil && r.StatusCode == http.StatusOK {
		return digest
	}
	r, err := http.Post(url+"/api/blobs/"+digest, "application/octet-stream", io.NewSectionReader(file, 0, size))
	if err != nil || r.Body.Close() != nil || r.StatusCode != http.StatusCreated {
		t.Fatalf("uploading %s: %v, %v", path, r, err)
	}
	return digest
}

// languageModel serves the best model that can be downloaded, unless the flags name another.
func languageModel(t *testing.T) model {
	if *serverURL != "" {
		return model{*serverURL, *modelName}
	}
	for _, w := range languageModels {
		if err := w.download(); errors.Is(err, errUnavailable) {
			t.Log(err)
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		t.Log("the model is", w.repository)
		return w.load(t, startOllama(t), string(read(t, "testdata/"+w.template))+w.begins, "<|im_end|>")
	}
	t.Fatal("no model can be downloaded")
	return model{}
}
