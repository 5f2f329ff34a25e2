/** The common name that members and jobs require of a peer certificate. */
export const peerCommonName = (cluster: string): string => `${cluster}-peer`;
