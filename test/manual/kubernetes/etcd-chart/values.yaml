# Mutual TLS on both ports, with the Secrets own-server and own-peer.
tls: false
