/** The user as which the leader's controllers call the API. */
export const leaderIdentity = { user: "system:bramble-controller", groups: ["system:masters"] };
