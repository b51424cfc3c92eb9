package health

import (
	"slices"

	"roster/proto/enum"
	v1 "roster/proto/roster/v1"
)

// Grade says how well a service works. A greater grade is worse, so max returns the worse one.
type Grade uint8

// The grades, best first.
const (
	noGrade Grade = iota
	Good
	Unknown
	Unsteady
	Impaired
	Gone
)

// inAPI has the grades as messages have them. Those numbers are stored, and are in another order.
var inAPI = []v1.Grade{
	Good: v1.Grade_GRADE_GOOD, Unknown: v1.Grade_GRADE_UNKNOWN, Unsteady: v1.Grade_GRADE_UNSTEADY,
	Impaired: v1.Grade_GRADE_IMPAIRED, Gone: v1.Grade_GRADE_GONE,
}

// Proto returns the grade as messages have it.
func (g Grade) Proto() v1.Grade { return inAPI[g] }

// GradeOf returns the grade of a message. It is less than Good if the message has none.
func GradeOf(g v1.Grade) Grade { return Grade(max(0, slices.Index(inAPI, g))) }

func (g Grade) String() string { return enum.Word(g.Proto()) }
