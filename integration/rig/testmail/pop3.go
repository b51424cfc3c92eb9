package testmail

import (
	"fmt"
	"strings"
)

// POP3 is a session of POP3 that has logged in.
type POP3 struct{ *Conn }

// POP3 connects, and logs in.
func (d Dialer) POP3(address, user, password string) (*POP3, error) {
	c, err := d.Open(address)
	if err != nil {
		return nil, err
	}
	defer c.limit()()
	s := &POP3{c}
	if err := s.answer("greeting"); err != nil {
		return nil, c.closeAfter(err)
	}
	for _, command := range []string{"USER " + user, "PASS " + password} {
		if err := s.Do(command); err != nil {
			return nil, c.closeAfter(err)
		}
	}
	return s, nil
}

// Do sends a command whose answer has one line, and returns an error unless that is +OK.
func (s *POP3) Do(command string) error {
	defer s.limit()()
	if err := s.WriteLine(command); err != nil {
		return fmt.Errorf("POP3 %s: %w", verbOf(command), err)
	}
	return s.answer(verbOf(command))
}

func (s *POP3) answer(step string) error {
	line, err := s.ReadLine()
	if err != nil {
		return fmt.Errorf("POP3 %s: %w", step, err)
	}
	if !strings.HasPrefix(line, "+OK") {
		return fmt.Errorf("POP3 %s: %s", step, line)
	}
	return nil
}
