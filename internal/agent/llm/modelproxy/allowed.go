package modelproxy

import (
	"bytes"
	"errors"
	"maps"
)

// This file lists what passes. The three protocols share the lists, since gateways accept one's members in another.

var (
	notInline  = refuse("send the content itself, as text, an image or a document")
	notCounted = refuse("an answer that is fetched later cannot be counted")
	// Removing these could send the request to a place that the command's settings forbid.
	notRouted = refuse("it can raise the price, so set it in the provider's account")

	cacheControl = only("type") // a longer ttl costs more
	outputConfig = only("effort format task_budget")
	reasoning    = only("effort summary context enabled exclude max_tokens")

	// The provider only shows these URLs to the model.
	browserState = shape{
		"tabs": listOf(only("tab_id title url active")), "cache_control": cacheControl,
		"state_changes": listOf(only("type tab_id download_id url path size_bytes error")),
	}.plus("type")
	toolsetConfigs = shape{}.with(only("enabled defer_loading"), `close_tab cursor_position double_click file_upload find form_input
		get_page_text hold_key hover javascript_exec key left_click left_click_drag left_mouse_down left_mouse_up list_tabs
		middle_click mouse_move navigate new_tab read_console read_network read_page right_click screenshot scroll scroll_to
		switch_tab triple_click type wait zoom`)

	// Any other environment of a shell is a container at the provider.
	localEnvironment = shape{"type": keepIf("local", notInline), "skills": listOf(only("name description path"))}
)

// allowed has the shapes of a request and of its parts, which refer to each other.
type allowed struct{ request, partShape, toolShape, choiceShape shape }

var requestShape = newAllowed().request

func newAllowed() *allowed {
	a := &allowed{}
	content := textOr(keep, listOf(a.part))
	tools := listOf(a.tool)

	a.request = shape{
		"messages": content, "input": content, "system": content, "instructions": content,
		"tools": a.someTools, "tool_choice": textOr(keep, a.toolChoice),
		"cache_control": cacheControl, "output_config": outputConfig, "reasoning": reasoning, "metadata": only("user_id"),
		"service_tier": keepIf("default flex standard_only", remove("service_tier")), "prompt_cache_options": only("mode"),

		"background": notCounted, "deferred": notCounted, "inference_geo": notRouted, "provider": notRouted,
		"previous_response_id": reference, "conversation": notInline, "prompt": notInline, "container": notInline,
		"thread": thread, "resumption": removeOrRefuse("resumption", "token"),
		"prompt_id": notInline, "preset": notInline, "cached_content": notInline, "extra_body": removeOrRefuse("extra_body", "google", "cached_content"),
	}.plus(`model stream stream_options max_tokens max_output_tokens max_completion_tokens n stop stop_sequences
		temperature top_p top_k seed frequency_penalty presence_penalty logit_bias logprobs top_logprobs
		thinking reasoning_effort verbosity text response_format output_format parallel_tool_calls functions function_call
		context_management compaction truncation include store prompt_cache_key user safety_identifier client_metadata`)

	a.partShape = shape{
		"type": keepIf(`message agent_message text (input|output|reasoning)_text refusal
			image image_url input_image computer_screenshot document file input_file search_result base64 content
			thinking redacted_thinking reasoning encrypted_content (context_)?compaction compaction_(trigger|summary) configuration_update
			tool_(use|result|reference|addition|removal|definition) additional_tools tool_search_(call|output)
			(function|custom_tool|local_shell|shell|apply_patch|computer)_call(_output)?`, notInline),
		"content": content, "output": textOr(keep, a.partOrParts), "source": a.part, "file": a.part,
		"tools": tools, "tool": a.part, "definition": a.tool, "tool_changes": listOf(a.part),
		"thinking_blocks": listOf(a.part), "extra_content": shape{"google": only("thought_signature")}.apply,
		"image_url": textOr(dataURL, shape{"url": dataURL}.plus("detail").apply), "file_data": dataURL,
		"url": notInline, "file_url": notInline, "file_id": notInline, "audio": notInline,
		"cache_control": cacheControl, "output_config": outputConfig, "reasoning": textOr(keep, reasoning),
		"environment": localEnvironment.apply,
	}.plus(`id role name namespace author recipient phase status text refusal annotations citations title context
		data media_type detail filename thinking signature summary encrypted_content reasoning_content reasoning_details
		input arguments encrypted_function_args action operation execution caller call_id tool_use_id tool_call_id tool_name
		tool_calls function_call is_error reasoning_text clear_at prompt_cache_breakpoint toolset_name
		stdout stderr outcome max_output_length actions pending_safety_checks acknowledged_safety_checks`)

	a.toolShape = shape{"tools": tools, "cache_control": cacheControl, "configs": toolsetConfigs.apply}.plus(`type name description function custom
		parameters input_schema input_examples output_schema format strict defer_loading eager_input_streaming execution
		max_characters display_width_px display_height_px display_number mode disable_parallel_tool_use enable_zoom max_wait_seconds`)

	a.choiceShape = maps.Clone(a.toolShape)
	a.choiceShape["tools"] = listOf(a.toolChoice)

	return a
}

// reference is the rule for the name of an earlier response, or of one of its items.
func reference(f *filter, value []byte) error {
	if f.refers {
		return keep(f, value)
	}
	return notInline(f, value)
}

// errThread is answered with the code after which Anthropic's clients send the whole conversation.
var errThread = errors.New("a conversation that the provider stores does not pass; send all its messages, without thread")

// thread removes the start of a thread, because that request has all the messages. Later ones have only the new messages.
func thread(f *filter, value []byte) error {
	if o, _ := readObject(value); textOf(o["type"]) != "create" {
		return errThread
	}
	return remove("thread")(f, value)
}

// removeOrRefuse removes a member, unless it has a reference to something stored at that path inside it.
func removeOrRefuse(member string, path ...string) rule {
	return func(f *filter, value []byte) error {
		inner := value
		for _, name := range path {
			o, _ := readObject(inner) // any other value has no members
			if !o.has(name) {
				f.note("removed %q", member)
				return errRemoved
			}
			inner = o[name]
		}

		return notInline(f, inner)
	}
}

var (
	isLinkedByID = oneOf("tool_use local_shell_call(_output)?")
	isEncrypted  = oneOf("reasoning (context_)?compaction")
)

func needsID(kind string, o object) bool {
	return isLinkedByID(kind) || isEncrypted(kind) && o.has("encrypted_content")
}

// part is the rule for a message, an item of the input, or a piece of their content.
func (a *allowed) part(f *filter, value []byte) error {
	o, err := readObject(value)
	if err != nil {
		return err
	}

	f.history.add(o)

	switch kind := textOf(o["type"]); {
	case kind == "item_reference", kind == "" && o.has("id") && !o.has("role"): // a reference to a stored item needs no type
		return f.write(o, shape{"id": reference, "type": reference})
	case kind == "reasoning" && !f.refers && !o.has("encrypted_content") && !o.has("content"): // it is stored at the provider
		return remove("stored item")(f, o["type"])
	case kind == "search_result": // its source is only a label
		return f.write(o, shape{"content": listOf(a.part), "source": textOr(keep, notInline), "cache_control": cacheControl}.plus("type title citations"))
	case kind == "browser_state":
		return f.write(o, browserState)
	case !f.refers && !needsID(kind, o): // by any other id, the provider could look up an item of the account
		delete(o, "id")
	}

	return f.write(o, a.partShape)
}

func (a *allowed) partOrParts(f *filter, value []byte) error {
	if value[0] == '[' {
		return listOf(a.part)(f, value)
	}
	return a.part(f, value)
}

func dataURL(f *filter, value []byte) error {
	if !bytes.HasPrefix(value, []byte(`"data:`)) {
		return errors.New("the provider may fetch nothing; send a data: URL")
	}
	return keep(f, value)
}

var (
	isClientTool = oneOf(`function custom namespace local_shell apply_patch computer (bash|text_editor|computer|memory)_\d{8}
		(browser|computer)_toolset_20260801 wait_20261101`)
	isChoice = oneOf("auto any none tool allowed_tools shell")
)

// isLocalShell is false for a shell without an environment, because the provider would then choose where it runs.
func isLocalShell(tool object) bool {
	if textOf(tool["type"]) != "shell" || !tool.has("environment") {
		return false
	}
	environment, _ := readObject(tool["environment"]) // any other value has no members

	return textOf(environment["type"]) == "local"
}

// tool keeps a tool that the command runs itself.
func (a *allowed) tool(f *filter, value []byte) error {
	o, err := readObject(value)
	if err != nil {
		return err
	}

	switch kind := textOf(o["type"]); {
	case isClientTool(kind), kind == "" && o.has("input_schema"), kind == "tool_search" && textOf(o["execution"]) == "client":
		return f.write(o, a.toolShape)
	case isLocalShell(o):
		f.offersShell = f.offersShell || f.depth == 1 // a deeper one is not among the request's own tools
		return f.write(o, shape{"environment": localEnvironment.apply}.plus("type"))
	case kind == "computer_use_preview": // its environment is the name of a system, such as linux
		return f.write(o, shape{"environment": textOr(keep, notInline)}.plus("type display_width display_height"))
	default:
		f.note("removed the tool %.60q", kind)
		return errRemoved
	}
}

// someTools refuses a request that would lose all its tools. Claude Code searches the web with such a request, and would
// take what the model makes up for the results.
func (a *allowed) someTools(f *filter, value []byte) error {
	if err := listOf(a.tool)(f, value); err != nil {
		return err
	}
	if bytes.HasSuffix(f.out, []byte("[]")) && bytes.ContainsRune(value, '{') {
		return errors.New("none may run at the provider; use tools that the agent runs itself")
	}
	return nil
}

// toolChoice keeps a choice among the tools that pass.
func (a *allowed) toolChoice(f *filter, value []byte) error {
	o, _ := readObject(value)
	if kind := textOf(o["type"]); isChoice(kind) {
		f.choosesShell = f.choosesShell || kind == "shell"
		return f.write(o, a.choiceShape)
	}

	return a.tool(f, value)
}
