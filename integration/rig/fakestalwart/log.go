package fakestalwart

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// log writes a line as the real program does, with keys and values after the text.
func (p *Process) log(level, text string, pairs ...any) {
	var line strings.Builder
	now := time.Now().UTC()
	fmt.Fprintf(&line, "%s %s %s", now.Format(time.RFC3339), level, text)
	for i := 0; i+1 < len(pairs); i += 2 {
		separator := ", "
		if i == 0 {
			separator = " "
		}
		fmt.Fprintf(&line, "%s%v = %#v", separator, pairs[i], fmt.Sprint(pairs[i+1]))
	}
	for _, tracer := range p.config().tracers {
		switch {
		case tracer["enable"] == false:
		case tracer.text("@type") == "Stdout":
			fmt.Fprintln(p.Log, line.String())
		case tracer.text("@type") == "Log":
			name := filepath.Join(tracer.text("path"), cmp.Or(tracer.text("prefix"), "stalwart")+"."+now.Format(time.DateOnly))
			if f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644); err == nil { // without the folder, the line is lost
				fmt.Fprintln(f, line.String())
				f.Close()
			}
		}
	}
}

// toStdout is the tracer of recovery mode.
var toStdout = []object{{"@type": "Stdout"}}
