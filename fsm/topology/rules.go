package topology

import "roster/proto/strictyaml"

// Ids of the rules. Messages, the topology reference and the faulty files in
// testdata use them. The ids of syntax rules are in proto/strictyaml.
const (
	ruleName       = "T201"
	ruleNameOnce   = "T202"
	ruleLookAlike  = "T203"
	ruleNodeID     = "T204"
	ruleRange      = "T205"
	ruleLabelKey   = "T206"
	ruleLabelValue = "T207"
	ruleTooMany    = "T208"
	ruleTitle      = "T209"

	ruleNamed       = "T301"
	ruleHasPools    = "T302"
	ruleHasServices = "T303"
	ruleServiceOnce = "T304"
	ruleOneSize     = strictyaml.RuleOneOf
	ruleSize1       = "T306"
	ruleMin         = "T307"
	ruleIDOnce      = "T308"
	ruleExcluded    = "T309"
	ruleWhere       = "T310"
	ruleSpread      = "T311"
	rulePriority    = "T312"
	ruleOneAll      = "T313"
	ruleAllWeight   = "T314"
	ruleSharedSize  = "T315"
	ruleScale       = "T316"

	ruleKnown       = "T401"
	ruleEntryOnce   = "T402"
	ruleEntryUsed   = "T403"
	ruleFloor       = "T404"
	ruleDrain       = "T405"
	ruleFloors      = "T406"
	rulePartOnce    = "T408"
	ruleDrainIdle   = "T409"
	ruleIdleService = "T410"
	ruleDomains     = "T411"
	ruleRebalance   = "T412"

	ruleShare        = "T501"
	ruleDownAfter    = "T502"
	ruleReplaceAfter = "T503"
	ruleReturnAfter  = "T504"
	ruleSafeModeMax  = "T505"
	ruleCanary       = "T506"
	ruleBake         = "T507"
	ruleSurvives     = "T508"
	ruleDrainDelay   = "T509"

	ruleFewIDs     = "T601"
	ruleFewForAll  = "T602"
	ruleFloorHolds = "T603"
	ruleRequires   = "T604"
	rulePartHolds  = "T605"

	ruleCluster = "T701"

	ruleZone        = "T801"
	ruleTTL         = "T802"
	ruleNameServers = "T803"
	ruleBalancers   = "T804"
	ruleDNSServices = "T805"
	ruleRecords     = "T806"

	ruleStoreName  = "T901"
	ruleStorePlace = "T902"

	ruleNodeNamed    = "N001"
	ruleNodeOnce     = "N002"
	ruleCapacity     = "N003"
	ruleNodeServices = "N004"
	ruleGroup        = "N005"
)
