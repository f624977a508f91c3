{{/* Takes two maps, and merges the second into the first. Lists of named elements are merged too, and other lists are replaced. */}}
{{- define "martlet.override" -}}
{{- $target := first . }}
{{- range $key, $value := deepCopy (last .) }}
  {{- $present := get $target $key }}
  {{- if and (kindIs "map" $present) (kindIs "map" $value) }}
    {{- include "martlet.override" (list $present $value) }}
  {{- else if and $present (has $key (list "containers" "initContainers" "env" "ports" "volumes" "volumeMounts" "imagePullSecrets")) }}
    {{- $identifier := eq $key "volumeMounts" | ternary "mountPath" "name" }}
    {{- range $element := $value }}
      {{- $isNew := true }}
      {{- range $present }}
        {{- if eq (get . $identifier) (get $element $identifier) }}
          {{- include "martlet.override" (list . $element) }}
          {{- $isNew = false }}
        {{- end }}
      {{- end }}
      {{- if $isNew }}{{ $_ := set $target $key (append (get $target $key) $element) }}{{ end }}
    {{- end }}
  {{- else }}
    {{- $_ := set $target $key $value }}
  {{- end }}
{{- end }}
{{- end }}
