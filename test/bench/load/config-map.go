package main

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// configMap returns the key and the value under which kube-apiserver stores a ConfigMap with this
// binary data.
func configMap(number int, data string) (key, value string) {
	name := fmt.Sprintf("object-%09d", number)
	uid := fmt.Sprintf("00000000-0000-0000-0000-%012d", number)
	metadata := field(1, name) + field(3, "default") + field(5, uid)
	object := field(1, metadata) + field(3, field(1, "data")+field(2, data))
	typeMeta := field(1, "v1") + field(2, "ConfigMap")
	return "/registry/configmaps/default/" + name, "k8s\x00" + field(1, typeMeta) + field(2, object)
}

// field encodes a length-delimited protobuf field.
func field(number protowire.Number, content string) string {
	tag := protowire.AppendTag(nil, number, protowire.BytesType)
	return string(protowire.AppendString(tag, content))
}
