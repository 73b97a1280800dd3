package verify

import (
	"slices"
	"strings"
)

// deploymentTypes are the patterns for which the kind "deployment" stands (section 17).
var deploymentTypes = []string{
	"deploy", "deploy.*", "*.deploy", "*.deploy.*",
	"deployed", "deployed.*", "*.deployed", "*.deployed.*",
	"deployment", "deployment.*", "*.deployment", "*.deployment.*",
	"com.azure.devops.*.deployment-completed-event",
	"com.github.deployment_status.created",
	"dev.cdevents.service.upgraded*",
}

// kindTypes are the patterns of each kind.
var kindTypes = map[string][]string{
	"deployment": deploymentTypes,
	"exception":  {"exception.granted", "exception.withdrawn", "gate.emergency", "emergency.approved", "vex.report"},
}

// isDeployment takes a type or a pattern, and ignores stars and the case of ASCII letters (section 18).
func isDeployment(eventType string) bool {
	plain := strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r - 'A' + 'a'
		}
		return r
	}, strings.ReplaceAll(eventType, "*", ""))
	return slices.ContainsFunc(deploymentTypes, func(pattern string) bool { return matches(pattern, plain) })
}
