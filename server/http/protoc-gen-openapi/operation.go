package main

import (
	"fmt"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
)

func pathOf(method *protogen.Method) string {
	return fmt.Sprintf("/%s/%s", method.Parent.Desc.FullName(), method.Desc.Name())
}

// operationOf describes one call. Its id must not change, since generators name
// their functions by it.
func operationOf(method *protogen.Method) object {
	service := method.Parent.Desc.Name()
	return object{
		"operationId": fmt.Sprintf("%s_%s", service, method.Desc.Name()),
		"tags":        []any{service},
		"summary":     firstSentence(textOf(method.Comments)),
		"description": textOf(method.Comments),
		"requestBody": object{"required": true, "content": asJSON(referenceTo(method.Input.Desc))},
		"responses": object{
			"200":     answerOf(method),
			"default": object{"$ref": "#/components/responses/Error"},
		},
	}
}

func answerOf(method *protogen.Method) object {
	message := referenceTo(method.Output.Desc)
	answer := object{"description": "The answer.", "content": asJSON(message)}
	if method.Desc.IsStreamingServer() {
		answer = object{
			"description": "A stream with one JSON object on each line. The schema describes one line. An error is the last line.",
			"content":     asJSON(object{"oneOf": []object{message, {"$ref": schemaPrefix + "rosterError"}}}),
			"x-stream":    true,
		}
	}
	answer["headers"] = object{"Roster-Age": object{"$ref": "#/components/headers/Roster-Age"}}
	return answer
}

func asJSON(schema object) object {
	return object{"application/json": object{"schema": schema}}
}

// textOf returns the comment before a definition. Its paragraphs are one line each.
func textOf(comments protogen.CommentSet) string {
	var paragraphs []string
	for paragraph := range strings.SplitSeq(string(comments.Leading), "\n\n") {
		paragraphs = append(paragraphs, strings.Join(strings.Fields(paragraph), " "))
	}
	return joinParagraphs(paragraphs...)
}

// joinParagraphs joins the texts that are not empty.
func joinParagraphs(texts ...string) string {
	var kept []string
	for _, text := range texts {
		if text != "" {
			kept = append(kept, text)
		}
	}
	return strings.Join(kept, "\n\n")
}

func firstSentence(text string) string {
	sentence, _, _ := strings.Cut(text, ". ")
	return strings.TrimSuffix(sentence, ".")
}
