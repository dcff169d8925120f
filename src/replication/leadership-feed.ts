/** Tells listeners which voter leads, and aborts a leader's signal as soon as its term ends. */
import type { Raft } from "#raft/raft.ts";
import type { Leadership, Member } from "./ports.ts";

export type LeadershipView =
  | { readonly role: "leader"; readonly term: number }
  | { readonly role: "follower"; readonly term: number; readonly leader: Member | undefined };

/** Derives this voter's view of the leadership from Raft. `appliedTerm` is the term of the last applied entry. */
export function leadershipOf(raft: Readonly<Raft>, appliedTerm: number, members: readonly Member[]): LeadershipView {
  const { term } = raft;
  // Leadership is announced once this voter has applied an entry of its own term, and so all that came before it.
  if (raft.role === "leader" && appliedTerm === term) return { role: "leader", term };
  const leader = raft.leader === raft.id ? undefined : members.find(({ id }) => id === raft.leader);
  return { role: "follower", term, leader };
}

export class LeadershipFeed {
  #current: Leadership;
  #leading: AbortController | undefined;
  readonly #listeners = new Set<(leadership: Leadership) => void>();

  constructor(term: number) {
    this.#current = { role: "follower", term, leader: undefined };
  }

  get current(): Leadership {
    return this.#current;
  }

  subscribe(listener: (leadership: Leadership) => void): () => void {
    this.#listeners.add(listener);
    listener(this.#current);
    return () => this.#listeners.delete(listener);
  }

  update(view: LeadershipView): void {
    if (isSameLeadership(this.#current, view)) return;
    this.#leading?.abort(new Error(`this voter is no longer the leader of term ${this.#current.term}`));
    this.#leading = undefined;
    if (view.role === "leader") {
      this.#leading = new AbortController();
      this.#current = { ...view, signal: this.#leading.signal };
    } else {
      this.#current = view;
    }
    for (const listener of Array.from(this.#listeners)) {
      // An earlier listener may have unsubscribed this one.
      if (this.#listeners.has(listener)) listener(this.#current);
    }
  }
}

function isSameLeadership(current: Leadership, view: LeadershipView): boolean {
  if (current.role !== view.role || current.term !== view.term) return false;
  if (current.role === "leader" || view.role === "leader") return true;
  return current.leader?.id === view.leader?.id && current.leader?.address === view.leader?.address;
}
