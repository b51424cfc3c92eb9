package program

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"time"

	"roster/integration/rig/await"
	"roster/internal/thishost"
)

// Settings gives access to the settings of a cluster, which all nodes read from
// their database.
type Settings struct {
	// Base is the URL of any node's HTTP listener. Password is the password of admin.
	Base, Password string
}

// Object is one setting in its JMAP form.
type Object = map[string]any

// Prepare starts Stalwart for a moment, before any node runs, and calls do with access
// to the settings. The environment has the variables that the program needs, as
// NAME=value.
func (p Program) Prepare(file, password string, environment []string, do func(Settings) error) error {
	port, err := thishost.FreePort("127.0.0.1:0")
	if err != nil {
		return err
	}
	cmd := exec.Command(p.Path, "--config", file)
	cmd.Env = append(append(append(os.Environ(), "STALWART_HOSTNAME=prepare.example.test"), environment...), "STALWART_RECOVERY_ADMIN=admin:"+password,
		"STALWART_RECOVERY_MODE=1", "STALWART_RECOVERY_MODE_PORT="+strconv.Itoa(port))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	}()
	if err := await.Holds(startWithin, 20*time.Millisecond, func() error { return dial("127.0.0.1", port) }); err != nil {
		return fmt.Errorf("the port for recovery does not open: %w", err)
	}
	return do(Settings{"http://" + net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), password})
}

// Create makes an object of a kind, such as x:Domain, and returns its id.
func (s Settings) Create(kind string, o Object) (string, error) {
	answer, err := s.set(kind, Object{"create": Object{"n": o}})
	if err != nil {
		return "", err
	}
	made, _ := answer.Created["n"].(Object)
	id, _ := made["id"].(string)
	if id == "" {
		return "", fmt.Errorf("create %s %v: %v", kind, o, answer.NotCreated)
	}
	return id, nil
}

// Update changes the single object of a kind, or the one with an id.
func (s Settings) Update(kind, id string, changes Object) error {
	answer, err := s.set(kind, Object{"update": Object{id: changes}})
	if err == nil && len(answer.NotUpdated) > 0 {
		err = fmt.Errorf("update %s %v: %v", kind, changes, answer.NotUpdated)
	}
	return err
}

// List returns the ids of all objects of a kind.
func (s Settings) List(kind string) (ids []string, err error) {
	answer, err := s.call(kind+"/get", Object{"ids": nil})
	for _, o := range answer.List {
		id, _ := o["id"].(string)
		ids = append(ids, id)
	}
	return ids, err
}

// Destroy deletes an object.
func (s Settings) Destroy(kind, id string) error {
	_, err := s.set(kind, Object{"destroy": []string{id}})
	return err
}

// Objects returns all objects of a kind.
func (s Settings) Objects(kind string) ([]Object, error) {
	answer, err := s.call(kind+"/get", Object{"ids": nil})
	return answer.List, err
}

type answer struct {
	Created, NotCreated, NotUpdated Object
	List                            []Object
}

// Find returns the id of the object with a name.
func (s Settings) Find(kind, name string) (string, error) {
	answer, err := s.call(kind+"/get", Object{"ids": nil})
	for _, o := range answer.List {
		if id, _ := o["id"].(string); o["name"] == name {
			return id, nil
		}
	}
	return "", errors.Join(err, fmt.Errorf("there is no %s %s", kind, name))
}

func (s Settings) set(kind string, arguments Object) (answer, error) {
	return s.call(kind+"/set", arguments)
}

func (s Settings) call(method string, arguments Object) (answer, error) {
	return s.callAs("admin", method, arguments)
}

func (s Settings) callAs(user, method string, arguments Object) (found answer, err error) {
	body, err := json.Marshal(Object{
		"using":       []string{"urn:ietf:params:jmap:core", "urn:stalwart:jmap"},
		"methodCalls": []any{[]any{method, arguments, "0"}},
	})
	if err != nil {
		return found, err
	}
	request, err := http.NewRequest(http.MethodPost, s.Base+"/jmap/", bytes.NewReader(body))
	if err != nil {
		return found, err
	}
	request.SetBasicAuth(user, s.Password)
	request.Header.Set("Content-Type", "application/json")
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return found, err
	}
	defer func() { _ = response.Body.Close() }()
	var got struct {
		MethodResponses [][]json.RawMessage
	}
	if err := json.NewDecoder(response.Body).Decode(&got); err != nil || len(got.MethodResponses) == 0 {
		return found, fmt.Errorf("%s: %s (%w)", method, response.Status, err)
	}
	if first := got.MethodResponses[0]; string(first[0]) != strconv.Quote(method) {
		return found, fmt.Errorf("%s: %s", method, first[1])
	}
	return found, json.Unmarshal(got.MethodResponses[0][1], &found)
}
