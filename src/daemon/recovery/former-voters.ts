/** The record of the voters that lost their vote in a recovery. A fleet that was never recovered has none. */
import { z } from "zod";
import { type FormerVoters, type NamedVoter, namedVoterSchema } from "#protocol/recovery-exchange.ts";
import type { Mutation, StoreKey, StoreReader } from "#store/types.ts";

export const formerVotersKey: StoreKey = "/bramble/former-voters";
/** Every slice lists them, so the oldest are dropped. This is enough for six recoveries of five voters. */
const formerVotersMax = 32;

const formerVoterSchema = namedVoterSchema.extend({
  /** Its machine has been seen without this voter, so the leader no longer looks for it. */
  isSettled: z.boolean().optional(),
  /** The result of `signDismissal`. Absent for a voter that the survivor did not know. */
  proof: z.string().optional(),
});
export type FormerVoter = z.infer<typeof formerVoterSchema>;

export async function readFormerVoters(reader: StoreReader): Promise<readonly FormerVoter[]> {
  const found = await reader.get(formerVotersKey);
  return found === undefined ? [] : z.array(formerVoterSchema).parse(JSON.parse(found.value));
}

/** Returns the change that adds `voters` to the record, in place of its entries with the same ids. */
export function putFormerVoters(recorded: readonly FormerVoter[], voters: readonly FormerVoter[]): Mutation {
  const others = recorded.filter(({ id }) => !voters.some((voter) => voter.id === id));
  return { type: "put", key: formerVotersKey, value: JSON.stringify([...others, ...voters].slice(-formerVotersMax)) };
}

export function describeForBoards(recorded: readonly FormerVoter[]): FormerVoters {
  return {
    ids: recorded.map(({ id }) => id).sort(),
    dismissed: recorded.flatMap(({ id, address, proof, isSettled }) =>
      proof === undefined || isSettled ? [] : [{ id, address, proof }],
    ),
  };
}

export function toNamedVoter({ id, node, address }: NamedVoter): NamedVoter {
  return { id, node, address };
}
