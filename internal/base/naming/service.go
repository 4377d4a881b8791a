package naming

import "strings"

// ServiceSeparator stands between the name of a cluster and that of its service.
const ServiceSeparator = " of service "

// ServiceOf returns the service in the qualified name of a cluster, or "" for the built-in lin-kv.
func ServiceOf(cluster string) string {
	_, service, _ := strings.Cut(cluster, ServiceSeparator)
	return service
}
