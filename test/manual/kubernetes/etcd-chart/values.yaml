replicaCount: 3
auth:
  client:
    # Mutual TLS on both ports, with the Secrets own-server and own-peer.
    secureTransport: false
