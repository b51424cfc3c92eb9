package fsm

import (
	"roster/fsm/schema"

	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// need says which programs a cluster must run before it can use a feature.
type need struct {
	// schema is the schema that the cluster must have.
	schema uint32
	// agents is the capability that agents must have. 0: agents take no part.
	agents uint32
}

// additions has every field, command and enum value that stored messages gained after
// schema 1, by its full name in the proto files. A test fails if one is missing.
var additions = map[protoreflect.FullName]need{
	"roster.store.v1.RegisterNode.capability":          {schema: schema.Second},
	"roster.store.v1.ReportNode.host_members":          {schema: schema.Second},
	"roster.store.v1.NodeStateChange.closed_services":  {schema: schema.Second},
	"roster.v1.ServiceReport.port_closed":              {schema: schema.Second},
	"roster.v1.NodeClaims.balancer_address":            {schema: schema.Second},
	"roster.v1.Service.drain_idle":                     {schema: schema.Second},
	"roster.v1.Assignment.drain_idle":                  {schema: schema.Second},
	"roster.v1.Node.host_members":                      {schema: schema.Second},
	"roster.v1.ServiceReport.refuses_clients":          {schema: schema.Second},
	"roster.v1.ServiceReport.notices":                  {schema: schema.Second},
	"roster.v1.Node.agent_capability":                  {schema: schema.Second},
	"roster.v1.Pool.scale":                             {schema: schema.Second},
	"roster.store.v1.Command.resize_pools":             {schema: schema.Second},
	"roster.store.v1.SnapshotRecord.pool_size":         {schema: schema.Second},
	"roster.v1.Node.daemons":                           {schema: schema.Second},
	"roster.v1.Node.queue_move":                        {schema: schema.Second},
	"roster.store.v1.ReportNode.daemons":               {schema: schema.Second},
	"roster.store.v1.Command.move_queue":               {schema: schema.Second},
	"roster.store.v1.Command.start_maintenance":        {schema: schema.Second},
	"roster.store.v1.Command.ask_maintenance":          {schema: schema.Second},
	"roster.store.v1.Command.advance_maintenance":      {schema: schema.Second},
	"roster.store.v1.Command.report_maintenance":       {schema: schema.Second},
	"roster.store.v1.Command.resume_maintenance":       {schema: schema.Second},
	"roster.store.v1.Command.abort_maintenance":        {schema: schema.Second},
	"roster.store.v1.SnapshotRecord.maintenance":       {schema: schema.Second},
	"roster.store.v1.RegisterNode.boot_id":             {schema: schema.Second},
	"roster.v1.Node.boot_id":                           {schema: schema.Second},
	"roster.v1.NodeDrain.maintenance":                  {schema: schema.Second},
	"roster.v1.NodeDrain.stop_daemons":                 {schema: schema.Second},
	"roster.v1.ServiceReport.daemon_stopped":           {schema: schema.Second},
	"roster.v1.Topology.dns":                           {schema: schema.Second},
	"roster.store.v1.SnapshotHeader.zone_version":      {schema: schema.Second},
	"roster.v1.MaintenanceSettings.no_reboot_code":     {schema: schema.Third},
	"roster.v1.MaintenanceNode.no_reboot":              {schema: schema.Third},
	"roster.store.v1.ReportMaintenance.no_reboot":      {schema: schema.Third},
	"roster.v1.ServiceClaim.task":                      {schema: schema.Third},
	"roster.v1.ServiceReport.gone":                     {schema: schema.Third},
	"roster.v1.ServiceReport.unplaced":                 {schema: schema.Third},
	"roster.v1.ServiceReport.standby":                  {schema: schema.Third},
	"roster.v1.MaintenanceNode.unchecked_services":     {schema: schema.Third},
	"roster.v1.ServiceReport.check_failed_long":        {schema: schema.Third},
	"roster.v1.ServiceReport.unchecked":                {schema: schema.Third},
	"roster.v1.Node.needs_pool":                        {schema: schema.Third},
	"roster.v1.Dns.records":                            {schema: schema.Third},
	"roster.v1.Assignment.dns_wait":                    {schema: schema.Third},
	"roster.v1.Assignment.awaited_zone":                {schema: schema.Third},
	"roster.store.v1.Command.confirm_zone":             {schema: schema.Third},
	"roster.store.v1.SnapshotHeader.has_secondaries":   {schema: schema.Third},
	"roster.store.v1.SnapshotHeader.former_places":     {schema: schema.Third},
	"roster.store.v1.MoveQueue.release_held":           {schema: schema.Third},
	"roster.v1.DaemonReport.handover":                  {schema: schema.Third},
	"roster.v1.DaemonReport.push":                      {schema: schema.Third},
	"roster.v1.QueueSummary.unconfirmed":               {schema: schema.Third},
	"roster.v1.QueueMove.to_daemon":                    {schema: schema.Third},
	"roster.v1.QueueMove.still_held":                   {schema: schema.Third},
	"roster.v1.QueueMove.same_store":                   {schema: schema.Third},
	"roster.v1.QueueMoveProgress.stays":                {schema: schema.Third},
	"roster.v1.QueueMoveProgress.held":                 {schema: schema.Third},
	"roster.v1.NodeDrain.allow_stop":                   {schema: schema.Third},
	"roster.v1.MaintenanceSettings.allow_stop":         {schema: schema.Third},
	"roster.v1.MaintenanceNode.allow_stop":             {schema: schema.Third},
	"roster.store.v1.StartMaintenance.outages":         {schema: schema.Third},
	"roster.store.v1.AdvanceMaintenance.give_back":     {schema: schema.Third},
	"roster.store.v1.RolloutOrder.nodes":               {schema: schema.Third},
	"roster.store.v1.MoveAssignments.with_topology":    {schema: schema.Third},
	"roster.v1.Endpoint.verdict":                       {schema: schema.Third},
	"roster.v1.Endpoint.gets_clients":                  {schema: schema.Third},
	"roster.store.v1.Command.report_renderer":          {schema: schema.Third},
	"roster.store.v1.Command.forget_renderer":          {schema: schema.Third},
	"roster.store.v1.SnapshotRecord.renderer":          {schema: schema.Third},
	"roster.v1.DaemonReport.certificates":              {schema: schema.Third},
	"roster.v1.DaemonReport.sender":                    {schema: schema.Third},
	"roster.v1.ServiceReport.certificate":              {schema: schema.Third},
	"roster.v1.Service.domains":                        {schema: schema.Third},
	"roster.v1.QueueSummary.grows":                     {schema: schema.Third},
	"roster.v1.ServiceClaim.user_proxy":                {schema: schema.Third},
	"roster.v1.Pool.users":                             {schema: schema.Third},
	"roster.v1.DaemonReport.users":                     {schema: schema.Third},
	"roster.v1.Node.user_groups":                       {schema: schema.Third},
	"roster.store.v1.Command.put_user_table":           {schema: schema.Third},
	"roster.store.v1.Command.confirm_fenced":           {schema: schema.Third},
	"roster.store.v1.SnapshotRecord.user_table":        {schema: schema.Third},
	"roster.v1.TOKEN_KIND_VIEWER":                      {schema: schema.Third},
	"roster.v1.QueueMove.fallback_host":                {schema: schema.Fourth},
	"roster.v1.QueueMove.fallback_port":                {schema: schema.Fourth},
	"roster.v1.QueueMoveProgress.used_fallback":        {schema: schema.Fourth},
	"roster.v1.QueueMoveProgress.compared":             {schema: schema.Fourth},
	"roster.v1.MaintenanceSettings.queue":              {schema: schema.Fourth},
	"roster.v1.NodeDrain.keep_queue":                   {schema: schema.Fourth},
	"roster.v1.ServiceReport.queue_kept":               {schema: schema.Fourth},
	"roster.store.v1.AdvanceMaintenance.move_queue":    {schema: schema.Fourth},
	"roster.v1.ServiceReport.signals":                  {schema: schema.Fourth},
	"roster.v1.MaintenanceNode.accepted_grades":        {schema: schema.Fourth},
	"roster.store.v1.StartMaintenance.accepted_grades": {schema: schema.Fourth},
	"roster.v1.UserReport.fence_tests":                 {schema: schema.Fourth},
	"roster.v1.UserReport.fence_test_error":            {schema: schema.Fourth},
	"roster.v1.UserReport.fence_timeout":               {schema: schema.Fourth},
	"roster.v1.ServiceReport.diagnosis":                {schema: schema.Fourth},
	"roster.v1.Notice.diagnosis":                       {schema: schema.Fourth},
	"roster.v1.Signal.diagnosis":                       {schema: schema.Fourth},
	"roster.v1.UserReport.error_diagnosis":             {schema: schema.Fourth},
	"roster.v1.UserGuard.fault_diagnosis":              {schema: schema.Fourth},
	"roster.v1.UserGuard.unknown_diagnosis":            {schema: schema.Fourth},
	"roster.v1.QueueSummary.list_diagnosis":            {schema: schema.Fourth},
	"roster.v1.QueueSummary.flush_diagnosis":           {schema: schema.Fourth},
	"roster.v1.QueueMoveProgress.diagnosis":            {schema: schema.Fourth},
	"roster.v1.MailCertificate.unknown_diagnosis":      {schema: schema.Fourth},
	"roster.v1.MailCertificate.reload_diagnosis":       {schema: schema.Fourth},
	"roster.v1.Sender.unknown_diagnosis":               {schema: schema.Fourth},
	"roster.v1.DaemonReport.deliveries_unknown":        {schema: schema.Fourth},
	"roster.v1.DaemonReport.flow":                      {schema: schema.Fourth},
	"roster.v1.Maintenance.known_evidence":             {schema: schema.Fourth},
	"roster.v1.Canary.known_evidence":                  {schema: schema.Fourth},
	"roster.store.v1.Command.note_incident":            {schema: schema.Fourth},
	"roster.v1.Event.incident":                         {schema: schema.Fourth},
	"roster.v1.Canary.start_time":                      {schema: schema.Fourth},
	"roster.v1.NodeDrain.outlasts_maintenance":         {schema: schema.Fourth},
	"roster.store.v1.ReportRenderer.unusable":          {schema: schema.Fourth},
	"roster.v1.Renderer.unusable":                      {schema: schema.Fourth},
	"roster.store.v1.Command.report_verifier":          {schema: schema.Fourth},
	"roster.store.v1.Command.forget_verifier":          {schema: schema.Fourth},
	"roster.store.v1.SnapshotRecord.verifier":          {schema: schema.Fourth},
	"roster.store.v1.MoveQueue.allow_other_tls":        {schema: schema.Fifth, agents: 5},
	"roster.store.v1.MoveQueue.allow_other_transport":  {schema: schema.Fifth, agents: 5},
	"roster.v1.QueueMove.allow_other_tls":              {schema: schema.Fifth},
	"roster.v1.QueueMove.allow_other_transport":        {schema: schema.Fifth},
	"roster.v1.QueueStay.allowable":                    {schema: schema.Fifth},
	"roster.v1.MaintenanceNode.pools":                  {schema: schema.Fifth},
	"roster.store.v1.ReportVerifier.mailboxes":         {schema: schema.Fifth},
	"roster.store.v1.ReportRenderer.plain_to_nodes":    {schema: schema.Fifth},
	"roster.v1.Renderer.plain_to_nodes":                {schema: schema.Fifth},
	"roster.store.v1.ReportRenderer.risks":             {schema: schema.Sixth},
	"roster.store.v1.ReportRenderer.addresses":         {schema: schema.Sixth},
	"roster.v1.Renderer.addresses":                     {schema: schema.Sixth},
	"roster.v1.Renderer.risks":                         {schema: schema.Sixth},
	"roster.v1.DaemonReport.trust":                     {schema: schema.Sixth},
	"roster.v1.MailCertificate.self_signed":            {schema: schema.Sixth},
	"roster.v1.Verifier.mailboxes":                     {schema: schema.Fifth},
	"roster.v1.VerifyPath.owner_node":                  {schema: schema.Fifth},
	"roster.v1.VerifyPath.own_pass_time":               {schema: schema.Fifth},
	"roster.v1.SafeMode.caused_by_checks":              {schema: schema.Fifth},
	"roster.v1.Service.rebalance_sessions":             {schema: schema.Fifth},
	"roster.v1.ServiceReport.start_duration":           {schema: schema.Fifth},
	"roster.store.v1.DecidePlan.service":               {schema: schema.Fifth},
	"roster.store.v1.Command.note_sessions":            {schema: schema.Fifth},
	"roster.v1.Topology.stores":                        {schema: schema.Fifth},
	"roster.v1.ServiceClaim.delivers_to":               {schema: schema.Sixth},
	"roster.v1.UserReport.gave_up":                     {schema: schema.Sixth},
	"roster.v1.UserReport.sources":                     {schema: schema.Sixth},
	"roster.v1.UserTable.tests":                        {schema: schema.Sixth},
	"roster.v1.UserReport.test_accounts":               {schema: schema.Sixth},
	"roster.v1.UserTable.moves":                        {schema: schema.Sixth},
	"roster.v1.UserGuard.separates_tests":              {schema: schema.Sixth},
	"roster.v1.VerifyMailbox.accounts":                 {schema: schema.Sixth},
	"roster.v1.VerifyMailbox.visited":                  {schema: schema.Sixth},
	"roster.v1.UserHost.sources":                       {schema: schema.Sixth},
	"roster.v1.Node.kept_services":                     {schema: schema.Sixth},

	"roster.v1.Cluster.no_certificates": {schema: schema.Sixth},
	"roster.v1.Member.ports":            {schema: schema.Sixth},

	"roster.v1.TOKEN_KIND_BACKUP":                   {schema: schema.Sixth},
	"roster.store.v1.ReportRenderer.shared_address": {schema: schema.Sixth},
	"roster.v1.Renderer.shared_address":             {schema: schema.Sixth},

	"roster.store.v1.Command.accept_items":      {schema: schema.Sixth},
	"roster.store.v1.Command.withdraw_items":    {schema: schema.Sixth},
	"roster.store.v1.Command.note_backup":       {schema: schema.Sixth},
	"roster.store.v1.SnapshotRecord.acceptance": {schema: schema.Sixth},
	"roster.store.v1.SnapshotRecord.backup":     {schema: schema.Sixth},
	"roster.v1.DaemonReport.store_timeouts":     {schema: schema.Sixth},

	"roster.store.v1.ApplyTopology.allow_end": {schema: schema.Sixth},
	"roster.v1.Sender.has_ptr":                {schema: schema.Sixth},
	"roster.v1.Node.settings_changes":         {schema: schema.Sixth},
	"roster.v1.IncidentPeriod.other_effects":  {schema: schema.Sixth},
	"roster.v1.TopologyRevision.schema":       {schema: schema.Sixth},

	"roster.store.v1.ReportRenderer.ports":    {schema: schema.Sixth},
	"roster.store.v1.ReportRenderer.disabled": {schema: schema.Sixth},
	"roster.store.v1.Command.note_balancer":   {schema: schema.Sixth},
	"roster.v1.Renderer.ports":                {schema: schema.Sixth},
	"roster.v1.Renderer.disabled":             {schema: schema.Sixth},
	"roster.v1.Renderer.tested":               {schema: schema.Sixth},
	"roster.store.v1.Command.set_unproven":    {schema: schema.Sixth},
	"roster.v1.Node.unproven":                 {schema: schema.Sixth},

	"roster.v1.TOKEN_KIND_BALANCER":               {schema: schema.Sixth},
	"roster.v1.TOKEN_KIND_VERIFIER":               {schema: schema.Sixth},
	"roster.store.v1.Command.put_host_addresses":  {schema: schema.Sixth},
	"roster.store.v1.SnapshotRecord.trusted_host": {schema: schema.Sixth},

	"roster.v1.MaintenanceSettings.no_drain":    {schema: schema.Sixth, agents: 6},
	"roster.v1.MaintenanceSettings.undo":        {schema: schema.Sixth},
	"roster.v1.MaintenanceNode.undo_cause":      {schema: schema.Sixth},
	"roster.v1.Maintenance.program":             {schema: schema.Sixth},
	"roster.store.v1.StartMaintenance.program":  {schema: schema.Sixth},
	"roster.store.v1.ResumeMaintenance.program": {schema: schema.Sixth},
	"roster.v1.ServiceReport.checked_work_time": {schema: schema.Sixth},
	"roster.store.v1.RemoveNode.drained":        {schema: schema.Sixth},

	"roster.store.v1.SnapshotHeader.store_order": {schema: schema.Sixth},
	"roster.v1.Node.missed_heartbeats":           {schema: schema.Sixth},
	"roster.v1.MailCertificate.never_valid":      {schema: schema.Sixth},
	"roster.v1.ServiceReport.unsteady":           {schema: schema.Sixth},
	"roster.v1.ServiceReport.too_few_nodes":      {schema: schema.Sixth},
	"roster.v1.ServiceReport.port_tests":         {schema: schema.Sixth},
	"roster.v1.GRADE_UNSTEADY":                   {schema: schema.Sixth},
}

// needOf returns what the fields and enum values that are set in m need together.
func needOf(m proto.Message) need {
	most := need{schema: schema.First}
	eachAddition(m.ProtoReflect(), func(_ protoreflect.Message, _ protoreflect.FieldDescriptor, n need) {
		most = need{max(most.schema, n.schema), max(most.agents, n.agents)}
	})
	return most
}

// keysAfter returns the sorted keys of a file that need a newer schema.
func keysAfter(schema uint32, file proto.Message) (keys []string) {
	eachAddition(file.ProtoReflect(), func(_ protoreflect.Message, field protoreflect.FieldDescriptor, n need) {
		if n.schema > schema {
			keys = append(keys, string(field.Name()))
		}
	})
	slices.Sort(keys)
	return slices.Compact(keys)
}

// DropNewerFields clears the fields of m that the cluster's schema does not have yet. It is
// for what agents send: a newer agent must work in a cluster that still has old members.
// An operator's command is refused instead; see RefuseNewerSchema.
func (s *State) DropNewerFields(m proto.Message) {
	if s.cluster.GetSchema() < Schema {
		dropAfter(s.cluster.GetSchema(), m)
	}
}

func dropAfter(schema uint32, m proto.Message) {
	eachAddition(m.ProtoReflect(), func(in protoreflect.Message, field protoreflect.FieldDescriptor, n need) {
		if n.schema > schema {
			in.Clear(field)
		}
	})
}

// eachAddition calls visit for each field of m and its submessages that is an addition
// and is set, or whose value is an addition. visit may clear the field.
func eachAddition(m protoreflect.Message, visit func(protoreflect.Message, protoreflect.FieldDescriptor, need)) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		element := func(kind protoreflect.FieldDescriptor, v protoreflect.Value) {
			if kind.Message() != nil {
				eachAddition(v.Message(), visit)
			} else if kind.Enum() != nil {
				if known := kind.Enum().Values().ByNumber(v.Enum()); known != nil && additions[known.FullName()] != (need{}) {
					visit(m, field, additions[known.FullName()])
				}
			}
		}
		switch {
		case field.IsMap():
			value.Map().Range(func(_ protoreflect.MapKey, v protoreflect.Value) bool { element(field.MapValue(), v); return true })
		case field.IsList():
			for i := range value.List().Len() {
				element(field, value.List().Get(i))
			}
		default:
			element(field, value)
		}
		if n, added := additions[field.FullName()]; added {
			visit(m, field, n)
		}
		return true
	})
}
