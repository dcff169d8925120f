/**
 * The health of the control plane as Kubernetes names its parts: the scheduler and controllers run on the leader, and
 * the voters are `etcd-0` and so on.
 */
import type { ComponentStatus } from "#api/kinds/component-status.ts";
import type { Member, ReplicatedStore } from "#replication/ports.ts";

/** How long to wait for the leader; longer than a normal election. */
const answerMsMax = 5_000;

type Health = { readonly message: string } | { readonly error: string };

/** Builds the ComponentStatus objects. `answers` checks whether a voter is reachable. */
export async function componentStatuses(
  store: ReplicatedStore,
  answers: (voter: Member) => Promise<boolean>,
  signal: AbortSignal | undefined,
): Promise<ComponentStatus[]> {
  const leader = await findRespondingLeader(store, signal);
  const none = { error: "no voter leads: more than half of the voters must reach one another" };
  const onLeader = leader === undefined ? none : { message: `on ${leader.node}` };
  const voters = store.members.toSorted((one, other) => (one.id < other.id ? -1 : 1));
  const healths = voters.map(async (voter): Promise<Health> => {
    const { id, node } = voter;
    if (leader === undefined) return none;
    if (id === leader.id || (await answers(voter))) return { message: `on ${node}` };
    return { error: `the voter on ${node} does not answer` };
  });
  return [
    statusOf("scheduler", onLeader),
    statusOf("controller-manager", onLeader),
    ...(await Promise.all(healths)).map((health, index) => statusOf(`etcd-${index}`, health)),
  ];
}

/** The leader, if it answers and more than half of the voters follow it. */
async function findRespondingLeader(
  store: ReplicatedStore,
  signal: AbortSignal | undefined,
): Promise<Member | undefined> {
  const deadline = AbortSignal.timeout(answerMsMax);
  try {
    await store.readBarrier(signal === undefined ? deadline : AbortSignal.any([signal, deadline]));
  } catch {
    signal?.throwIfAborted();
    return undefined;
  }
  const { leadership, members, self } = store;
  return leadership.role === "follower" ? leadership.leader : members.find(({ id }) => id === self);
}

function statusOf(name: string, health: Health): ComponentStatus {
  const status = "error" in health ? "False" : "True";
  return {
    apiVersion: "v1",
    kind: "ComponentStatus",
    metadata: { name },
    conditions: [{ type: "Healthy", status, ...health }],
  };
}
