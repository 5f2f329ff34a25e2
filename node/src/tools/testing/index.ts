// `binnacle/testing`: an in-memory server for testing applications that use the store.
export { TestServer, type TestServerOptions } from './test-server.ts';
