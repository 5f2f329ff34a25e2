// Compares this member's hash with the others'. The result never causes a rebuild: members copy
// each other's databases, so a majority can consist of one damaged file and its copies.

/**
 * - `agrees`: a majority of the voting members has this member's hash
 * - `outvoted`: a majority has another hash
 * - `disputed`: hashes differ, and none has a majority
 * - `unknown`: too few members responded, and they agree
 */
export type Vote = 'agrees' | 'outvoted' | 'disputed' | 'unknown';

/**
 * @param hashes from the voting members that responded, including this one unless it is a learner
 * @param voters the number of all voting members
 */
export function voteOn(own: number, hashes: readonly number[], voters: number): Vote {
  const majority = hashes.find((hash) => hashes.filter((one) => one === hash).length > voters / 2);
  if (majority !== undefined) return majority === own ? 'agrees' : 'outvoted';
  return hashes.some((hash) => hash !== own) ? 'disputed' : 'unknown';
}
