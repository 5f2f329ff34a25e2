clients:
  shop:
    namespace: shop
    permissions: [{ prefix: /shop/, access: readwrite }]
    limits: { requestsPerSecond: 200, keys: 2 }
