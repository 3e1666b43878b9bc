# Real-world kubeconfigs, with kubectl's result for each, and Evenkeel's where it differs. The library's tests read this table.
# The kubectl results were observed with its library, client-go 0.36.3.
#
# A case is a basic kubeconfig with its `cluster`, `user` or `context` replaced and with `more` appended. Alternatively it has its
# own `files`, and `list` is the value of KUBECONFIG. These placeholders are substituted:
#   SERVER   https://HOST:PORT of a server; ADDRESS without https://
#   TOKEN    of the user `admin`; OTHER of the user `other`
#   DATA     the server's CA certificate, as base64; WRAPPED with line breaks, for text in double quotes
# The directory also contains `tok` with TOKEN, the CA certificate as `with space/ca é.crt`, and exec plugins in `bin`: `plug` and
# `plug-beta` return TOKEN in the two API versions, and `asks` returns it only if it is given SERVER as cluster info. Their token
# expires at $EXPIRY. `malformed.crt` has only malformed certificates, and `bundle.crt` has the CA certificate among those.
# The tests in `tls` and `oidc` cover the kubeconfigs that need another server.
#
# A result is the namespace of the request, followed by `as other` if it was sent as the user `other`. `http` means a plain-text
# request, which no API server accepts. `no` means an error.

cases:
# File format.
- {case: plain, kubectl: default}
- case: JSON
  files: {k: '{"apiVersion": "v1", "kind": "Config", "current-context": "a", "clusters": [{"name": "c", "cluster": {"server": "SERVER", "insecure-skip-tls-verify": true}}], "users": [{"name": "u", "user": {"token": "TOKEN"}}], "contexts": [{"name": "a", "context": {"cluster": "c", "user": "u"}}]}'}
  kubectl: default
- case: without kind and version
  files: {k: 'current-context: a

    clusters: [{name: c, cluster: {server: "SERVER", insecure-skip-tls-verify: true}}]

    users: [{name: u, user: {token: TOKEN}}]

    contexts: [{name: a, context: {cluster: c, user: u}}]'}
  kubectl: default
- case: a byte order mark and CRLF line endings
  files: {k: "\uFEFFapiVersion: v1\r\nkind: Config\r\ncurrent-context: a\r\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}]\r\nusers: [{name: u, user: {token: TOKEN}}]\r\ncontexts: [{name: a, context: {cluster: c, user: u}}]\r\n"}
  kubectl: default
- {case: an empty second document, more: "---", kubectl: default}
- {case: unknown fields, cluster: "server: 'SERVER', insecure-skip-tls-verify: true, colour: red", user: "token: TOKEN, shoe: 1", more: "other: [1]", kubectl: default}
- {case: preferences and extensions, more: "preferences: {colors: true}\nextensions: [{name: x, extension: {a: 1}}]", kubectl: default}
- {case: an anchor, user: "token: &t TOKEN", more: "x: *t", kubectl: default}
- {case: a duplicate key, user: "token: wrong, token: TOKEN", kubectl: default}
- {case: a numeric namespace is read as a string, context: "namespace: 2024", kubectl: "no", evenkeel: "2024"}
- {case: a namespace that YAML 1.1 reads as a boolean, context: "namespace: off", kubectl: "no", evenkeel: "off"}
- {case: a namespace with leading zeros, context: "namespace: 007", kubectl: "no", evenkeel: "007"}
- {case: a YAML 1.1 boolean, cluster: "server: 'SERVER', insecure-skip-tls-verify: yes", kubectl: default}
- {case: a merge key, user: "<<: {token: OTHER, username: null}, token: TOKEN", kubectl: default}
- {case: a number in quotes, context: 'namespace: "2024"', kubectl: "2024"}
- {case: unused contexts without a cluster, files: {k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}]\nusers: [{name: u, user: {token: TOKEN}}]\ncontexts: [{name: b, context: {user: u}}, {name: a, context: {cluster: c, user: u}}, {name: d}]"}, kubectl: default}
- {case: "duplicate context names: Evenkeel uses the first", files: {k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}]\nusers: [{name: u, user: {token: TOKEN}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}, {name: a, context: {cluster: d, user: u}}]"}, kubectl: "no", evenkeel: default}
- {case: invalid YAML, files: {k: "clusters: ["}, kubectl: "no"}

# Empty values count as unset.
- {case: an empty namespace, context: 'namespace: ""', kubectl: default}
- {case: empty strings, cluster: "server: 'SERVER', insecure-skip-tls-verify: true, proxy-url: '', tls-server-name: '', certificate-authority: '', certificate-authority-data: ''", user: "token: TOKEN, tokenFile: '', client-certificate: '', client-key-data: '', username: '', password: '', as: ''", kubectl: default}
- {case: nulls, cluster: "server: 'SERVER', insecure-skip-tls-verify: true, certificate-authority: null, extensions: null", user: "token: TOKEN, username: null, exec: null, auth-provider: null", context: "namespace: null", kubectl: default}
- {case: an unused auth provider without a config, files: {k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}]\nusers: [{name: u, user: {token: TOKEN}}, {name: gke, user: {auth-provider: {name: gcp, config: null}}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}]"}, kubectl: default}
- {case: nulls in unused entries, files: {k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}, {name: d, cluster: null}]\nusers: [{name: u, user: {token: TOKEN}}, {name: v, user: {auth-provider: {name: null, config: {a: null}}, as-groups: [null], as-user-extra: {a: null}}}, {name: w, user: {exec: {env: [null], interactiveMode: ''}}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}, {name: b, context: {cluster: null, user: null}}]"}, kubectl: default}
- {case: null entries and names, files: {k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}, null]\nusers: [{name: u, user: {token: TOKEN}}, {name: null, user: {}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}, {context: {}}]"}, kubectl: default}
- {case: extensions without content, more: "preferences: null\nextensions: [{name: x, extension: null}, {name: z}]", kubectl: default}

# Servers.
- {case: a trailing slash, cluster: "server: 'SERVER/', insecure-skip-tls-verify: true", kubectl: default}
- {case: a scheme in capitals, cluster: "server: 'HTTPS://ADDRESS', insecure-skip-tls-verify: true", kubectl: default}
- {case: "no scheme, but a TLS setting", cluster: "server: 'ADDRESS', insecure-skip-tls-verify: true", kubectl: http, evenkeel: default}
- {case: no scheme, cluster: "server: 'ADDRESS'", kubectl: http}
- {case: no scheme and a path, cluster: "server: 'ADDRESS/path'", kubectl: "no"}
- {case: no server, cluster: "insecure-skip-tls-verify: true", kubectl: "no"}
- {case: "a proxy without a scheme", cluster: "server: 'SERVER', insecure-skip-tls-verify: true, proxy-url: 'ADDRESS'", kubectl: "no"}

# Certificate authorities.
- {case: a CA file with a relative path, cluster: "server: 'SERVER', certificate-authority: 'with space/ca é.crt'", kubectl: default}
- {case: a CA path with dot segments, cluster: "server: 'SERVER', certificate-authority: './bin/../with space/ca é.crt'", kubectl: default}
- {case: a CA as data, cluster: "server: 'SERVER', certificate-authority-data: DATA", kubectl: default}
- {case: a CA as data with line breaks, cluster: "server: 'SERVER', certificate-authority-data: \"WRAPPED\"", kubectl: default}
- {case: "a CA as data, surrounded by spaces", cluster: "server: 'SERVER', certificate-authority-data: ' DATA '", kubectl: "no", evenkeel: default}
- {case: a CA that is not valid base64, cluster: "server: 'SERVER', certificate-authority-data: '%'", kubectl: "no"}
- {case: a CA that is not a certificate, cluster: "server: 'SERVER', certificate-authority-data: aGVsbG8K", kubectl: "no"}
- {case: a CA among malformed certificates, cluster: "server: 'SERVER', certificate-authority: bundle.crt", kubectl: default}
- {case: only malformed certificates, cluster: "server: 'SERVER', certificate-authority: malformed.crt", kubectl: "no"}
- {case: a CA that does not exist, cluster: "server: 'SERVER', certificate-authority: gone.crt", kubectl: "no"}
- {case: "a CA together with insecure-skip-tls-verify", cluster: "server: 'SERVER', insecure-skip-tls-verify: true, certificate-authority-data: DATA", kubectl: "no", evenkeel: default}
- {case: "a CA as data, and in a file", cluster: "server: 'SERVER', certificate-authority-data: DATA, certificate-authority: tok", kubectl: "no", evenkeel: default}
- {case: another name in the server's certificate, cluster: "server: 'SERVER', certificate-authority-data: DATA, tls-server-name: localhost", kubectl: default}

# Users.
- {case: a token file with a relative path, user: "tokenFile: tok", kubectl: default}
- {case: a token file takes precedence, user: "tokenFile: tok, token: OTHER", kubectl: default}
- {case: a token in a file that does not exist, user: "tokenFile: gone", kubectl: "no"}
- {case: a token and a missing token file, user: "tokenFile: gone, token: OTHER", kubectl: default as other}
- {case: an OIDC token that is not a JWT, user: "auth-provider: {name: oidc, config: {id-token: TOKEN, refresh-token: r}}", kubectl: "no", evenkeel: default}
- {case: a key without a certificate, user: "token: TOKEN, client-key-data: aGVsbG8K", kubectl: default}
- {case: a certificate without a key, user: "token: TOKEN, client-certificate-data: aGVsbG8K", kubectl: "no"}
- {case: a user that is not defined, context: "user: gone", kubectl: "no"}

# Plugins.
- {case: a plugin with a relative path, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/plug}", kubectl: default}
- {case: a relative plugin path without a leading dot, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: bin/plug}", kubectl: default}
- {case: a plugin on PATH with arguments and variables, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: sh, args: [-c, 'exec \"$PLUG\"'], env: [{name: PLUG, value: 'FOLDER/bin/plug'}], installHint: none}", kubectl: default}
- {case: an older plugin without interactiveMode, user: "exec: {apiVersion: client.authentication.k8s.io/v1beta1, command: ./bin/plug-beta}", kubectl: default}
- {case: a plugin without interactiveMode, user: "exec: {apiVersion: client.authentication.k8s.io/v1, command: ./bin/plug}", kubectl: "no", evenkeel: default}
- {case: a plugin with nulls, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: IfAvailable, command: ./bin/plug, args: null, env: null, provideClusterInfo: false}", kubectl: default}
- {case: an older plugin with an empty interactiveMode, user: "exec: {apiVersion: client.authentication.k8s.io/v1beta1, interactiveMode: '', command: ./bin/plug-beta}", kubectl: default}
- {case: a null provideClusterInfo, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/plug, provideClusterInfo: null}", kubectl: default}
- {case: null arguments and variables are empty, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: sh, args: [-c, 'test $#$1${A-x}${B-x}${C-x} = 1 && FOLDER/bin/plug', sh, null], env: [{name: A, value: null}, {name: B}, {name: C, value: ''}]}", kubectl: default}
- {case: a token that expires at the end of the year 9999, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/plug, env: [{name: EXPIRY, value: '\"9999-12-31T23:59:59Z\"'}]}", kubectl: default}
- {case: a token with an invalid expiry, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/plug, env: [{name: EXPIRY, value: '\"soon\"'}]}", kubectl: "no"}
- {case: a plugin that is given cluster info, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/asks, provideClusterInfo: true}", kubectl: default}
- {case: a plugin that is not given cluster info, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/asks}", kubectl: "no"}
- {case: a plugin that does not exist, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: no-such-cloud, installHint: Get it}", kubectl: "no"}
- {case: a plugin that fails, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: 'false'}", kubectl: "no"}
- {case: a plugin without a command, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never}", kubectl: "no"}
- {case: a plugin with an unknown mode, user: "exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Now, command: ./bin/plug}", kubectl: "no"}
- {case: a token takes precedence over a plugin, user: "token: OTHER, exec: {apiVersion: client.authentication.k8s.io/v1, interactiveMode: Never, command: ./bin/plug}", kubectl: default as other}

# Several files.
- case: partial files are merged, and missing ones are skipped
  files: &parts
    who: "users: [{name: u, user: {token: TOKEN}}]\ncontexts: [{name: a, context: {cluster: c, user: u, namespace: kube-public}}]"
    where: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', insecure-skip-tls-verify: true}}]"
    other: "current-context: a\nusers: [{name: u, user: {token: OTHER}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}]"
    none: "current-context: ''\nclusters: null"
    empty: ""
    broken: "clusters: ["
  list: gone:who::where:who
  kubectl: kube-public
- {case: the first file wins, files: *parts, list: "other:who:where", kubectl: default as other}
- {case: an empty current-context is unset, files: *parts, list: "none:empty:who:where", kubectl: kube-public}
- {case: an invalid file, files: *parts, list: "who:where:broken", kubectl: "no"}
- {case: a directory, files: *parts, list: "who:where:bin", kubectl: "no"}
- case: paths are relative to their file's directory
  files: {"bin/k": "users: [{name: u, user: {tokenFile: ../tok}}]", k: "current-context: a\nclusters: [{name: c, cluster: {server: 'SERVER', certificate-authority: with space/ca é.crt}}]\ncontexts: [{name: a, context: {cluster: c, user: u}}]"}
  list: bin/k:k
  kubectl: default

# Proxy selection: `of` is the proxy that Go programs use.
proxies:
- {to: "https://api.example.org:6443", of: ""}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", of: "http://p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "p:1", of: "http://p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1/", of: "http://p:1/"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://me:p%40ss@p:1", of: "http://me:p%40ss@p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://me:p@ss@p:1", of: "http://me:p%40ss@p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "", https_proxy: "p:1", of: "http://p:1"}
- {to: "https://api.example.org:6443", HTTP_PROXY: "http://p:1", ALL_PROXY: "http://p:1", of: ""}
- {to: "http://api.example.org", HTTP_PROXY: "http://p:1", of: "http://p:1"}
- {to: "https://127.0.0.1:6443", HTTPS_PROXY: "http://p:1", of: ""}
- {to: "https://localhost:6443", HTTPS_PROXY: "http://p:1", of: ""}
- {to: "https://[::1]:6443", HTTPS_PROXY: "http://p:1", of: ""}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "*", of: ""}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "a, *", of: ""}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "10.0.0.0/8", of: ""}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "10.1.2.4/31,10.1.2.0/33,::/0", of: "http://p:1"}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "0.0.0.0/0", of: ""}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: " localhost, .cluster.local ,10.1.2.3 ", of: ""}
- {to: "https://10.1.2.3:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "10.1.2.3:443", of: "http://p:1"}
- {to: "https://10.1.2.3", HTTPS_PROXY: "http://p:1", NO_PROXY: "10.1.2.3:443", of: ""}
- {to: "https://[fd00::1]:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "[fd00::1]", of: "http://p:1"}
- {to: "https://[fd00::1]:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "[fd00::1]:6443", of: ""}
- {to: "https://[fd00::1]:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "fd00::/8", of: ""}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "example.org", of: ""}
- {to: "https://API.Example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "Example.ORG:6443", of: ""}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: "example.org:443,ample.org,api,:6443", of: "http://p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: ".example.org", of: ""}
- {to: "https://example.org:6443", HTTPS_PROXY: "http://p:1", NO_PROXY: ".example.org,*.example.org", of: "http://p:1"}
- {to: "https://api.example.org:6443", HTTPS_PROXY: "http://p:1", no_proxy: "*.example.org", of: ""}
