package solver

// queue is a priority queue of vertices. The vertex with the lowest cost comes first.
type queue struct {
	cost  []Cost // by vertex: its distance
	place []int  // by vertex: its position in the heap, from 1; 0 if it is not in the queue
	heap  []int
}

func newQueue(vertices int) queue {
	return queue{cost: make([]Cost, vertices), place: make([]int, vertices)}
}

func (q *queue) len() int { return len(q.heap) }

func (q *queue) reset() {
	for _, v := range q.heap {
		q.place[v] = 0
	}
	q.heap = q.heap[:0]
}

// push adds a vertex, or lowers the distance of a vertex in the queue.
func (q *queue) push(v int, cost *Cost) {
	q.cost[v] = *cost
	at := q.place[v] - 1
	if at < 0 {
		at = len(q.heap)
		q.heap = append(q.heap, v)
	}
	q.up(at, v)
}

// update adds a vertex, or changes its distance.
func (q *queue) update(v int, cost *Cost) {
	at := q.place[v] - 1
	if at < 0 || cost.Less(&q.cost[v]) {
		q.push(v, cost)
		return
	}
	q.cost[v] = *cost
	q.down(at, v)
}

// remove removes a vertex if it is in the queue.
func (q *queue) remove(v int) {
	at := q.place[v] - 1
	if at < 0 {
		return
	}
	q.place[v] = 0
	last := q.heap[len(q.heap)-1]
	q.heap = q.heap[:len(q.heap)-1]
	if last != v {
		q.down(at, last)
		q.up(q.place[last]-1, last)
	}
}

func (q *queue) pop() int {
	top := q.heap[0]
	q.remove(top)
	return top
}

func (q *queue) up(at, v int) {
	for at > 0 {
		above := (at - 1) / 2
		if !q.cost[v].Less(&q.cost[q.heap[above]]) {
			break
		}
		q.set(at, q.heap[above])
		at = above
	}
	q.set(at, v)
}

func (q *queue) down(at, v int) {
	for {
		low := 2*at + 1
		if low >= len(q.heap) {
			break
		}
		if low+1 < len(q.heap) && q.cost[q.heap[low+1]].Less(&q.cost[q.heap[low]]) {
			low++
		}
		if !q.cost[q.heap[low]].Less(&q.cost[v]) {
			break
		}
		q.set(at, q.heap[low])
		at = low
	}
	q.set(at, v)
}

func (q *queue) set(at, v int) {
	q.heap[at], q.place[v] = v, at+1
}
