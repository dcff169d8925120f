import type { StoreKey } from "#store/types.ts";

/** The prefix of invitations to become a voter. It is outside the API, so only the invite command writes there. */
export const invitationPrefix: StoreKey = "/bramble/voter-invitations/";

export function invitationKey(node: string): StoreKey {
  return `${invitationPrefix}${node}`;
}
