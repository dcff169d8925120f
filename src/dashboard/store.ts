/** The state of the page, as signals that views read; signing in and out. */

import { computed, signal } from "@preact/signals";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { sortByName } from "#lib/by-name.ts";
import type { FleetFacts } from "./link/fleet-facts.ts";
import { discardDrafts, keepDraftsOnlyOf } from "./link/kept-drafts.ts";
import { forgetToken, saveToken, takeLinkCode, takeLinkToken } from "./link/kept-token.ts";
import { knownNamespaces, rememberNamespace } from "./link/known-namespaces.ts";
import { KubeApi } from "./link/kube-api.ts";
import { type Connection, LiveFeed } from "./link/live-feed.ts";
import { forgetDevice } from "./link/remembered-browsers.ts";
import { hiddenSubjects, type Scope, subscribedNamespaces } from "./link/topic-filters.ts";
import { parseCodeHash } from "./routes.ts";
import { groupApplications } from "./state/applications.ts";
import { applyMessages } from "./state/apply-messages.ts";
import { hasCurrentData, type Moment } from "./state/board-status.ts";
import { emptyFleet, type FleetState, type WorkloadState } from "./state/fleet-state.ts";
import { keepRetained } from "./state/keep-retained.ts";
import { listOpenProblems } from "./state/open-problems.ts";

export interface Session {
  readonly user: string;
  readonly token: string;
  readonly api: KubeApi;
  readonly facts: FleetFacts;
}

export const session = signal<Session | undefined>(undefined);
const fleet = signal<FleetState>(emptyFleet);
/** One signal for each part, so that a view is redrawn only when its part changes. */
export const summary = computed(() => fleet.value.summary);
export const boards = computed(() => fleet.value.boards);
export const pods = computed(() => fleet.value.pods);
/** A Project has the topic of a workload, but no pods of its own. */
export const workloadsAndProjects = computed(() => fleet.value.workloads);
export const workloads = computed<ReadonlyMap<string, WorkloadState>>(
  () => new Map([...workloadsAndProjects.value].filter(([, { resource }]) => resource !== "projects")),
);
export const applications = computed(() => groupApplications(workloadsAndProjects.value.values()));
export const claims = computed(() => fleet.value.claims);
export const attention = computed(() => fleet.value.attention);
export const problems = computed(() => listOpenProblems(attention.value.values()));
export const historyNews = computed(() => fleet.value.historyNews);
export const news = computed(() => fleet.value.news);
/** The boards sorted by name, computed once for all views. */
export const boardsByName = computed(() => sortByName(boards.value.values(), ({ node }) => node));
export const podsByName = computed(() =>
  Array.from(pods.value.values()).sort((one, other) => (one.key < other.key ? -1 : 1)),
);

export const connection = signal<Connection>({ type: "connecting" });
/** Whether all retained messages have arrived: an object that is missing then does not exist. */
export const isLoaded = signal(false);
const unlimited: Scope = { granted: [], refused: [] };
const scope = signal<Scope>(unlimited);
/** The resources that this user may not see, such as `nodes` or `daemonsets`. */
export const hidden = computed(() => hiddenSubjects(scope.value));
/** The namespaces that this user may see; undefined for all. */
export const seenNamespaces = computed(() => subscribedNamespaces(scope.value));
/** The browser's clock in milliseconds, updated every second. */
export const now = signal(Date.now());
takeLinkToken();
/** The code of the sign-in link that opened this page, until it is used. */
export const linkCode = signal(takeLinkCode());
/** The part of the address after `#`, which names the current view. */
export const hash = signal(location.hash);
/** Why the page asks to sign in again. */
export const signInReason = signal<string | undefined>(undefined);

let feed: LiveFeed | undefined;

window.setInterval(() => {
  now.value = Date.now();
}, 1000);
window.addEventListener("hashchange", () => {
  const hasCode = parseCodeHash(location.hash) !== undefined;
  // A sign-in link was opened in this tab. After the end of a session, a reload would lose the input of forms.
  if (hasCode && session.value === undefined) {
    linkCode.value = takeLinkCode();
    history.replaceState(null, "", hash.value);
  } else if (hasCode || takeLinkToken()) location.reload();
  else hash.value = location.hash;
});

/** Returns the current time and the time of connecting. Views use both to compute the age of their data. */
export function currentMoment(): Moment {
  const { value } = connection;
  return { nowMs: now.value, ...(value.type === "live" && { connectedSinceMs: value.sinceMs }) };
}

/** The names of nodes without current data, as one string: strings compare by value, which avoids redraws. */
const awayNames = computed(() => {
  const at = currentMoment();
  return boardsByName.value
    .filter((board) => !hasCurrentData(board, at))
    .map(({ node }) => node)
    .join(" ");
});
/** Nodes of which only the last known state is available; the same applies to their pods. */
export const awayBoards = computed<ReadonlySet<string>>(() => new Set(awayNames.value.split(" ")));

/** Signs in and connects. Throws `ApiError` for an invalid token, and `TypeError` if the voter is unreachable. */
export async function signIn(token: string, facts: FleetFacts): Promise<void> {
  const api = new KubeApi(token);
  const user = await api.whoAmI().catch((error: unknown) => {
    // Forget an invalid token, or reloading the page would try it again.
    if (hasStatus(error, httpStatus.unauthorized)) forgetToken(token);
    throw error;
  });
  saveToken(token);
  keepDraftsOnlyOf(user);
  signInReason.value = undefined;
  fleet.value = emptyFleet;
  feed = new LiveFeed({
    url: `${location.origin.replace(/^http/, "ws")}/mqtt`,
    fleet: facts.fleet,
    token,
    namespaces: () =>
      api.listNamespaces().catch(async () => knownNamespaces(user, await api.listOwnNamespaces().catch(() => []))),
    onConnection: (changed) => {
      now.value = Date.now();
      connection.value = changed;
      if (changed.type === "refused") endSession();
    },
    onMessages: (messages) => {
      fleet.value = applyMessages(fleet.value, facts.fleet, messages, Date.now());
    },
    onWhole: (topics) => {
      fleet.value = keepRetained(fleet.value, facts.fleet, topics);
      isLoaded.value = true;
    },
    onScope: (heard) => {
      scope.value = heard;
    },
  });
  session.value = { user, api, facts, token };
}

/** Signs out at the user's request, and discards the input of forms that were not sent. */
export function signOut(): void {
  discardDrafts();
  closeSession(undefined);
}

/** Asks for a new token. The input of forms stays, in case the same user signs in again. */
export function endSession(): void {
  closeSession("Your token has expired or was withdrawn. Sign in with a new one.");
}

function closeSession(reason: string | undefined): void {
  feed?.close();
  feed = undefined;
  if (session.value !== undefined) {
    void forgetDevice(session.value.api, session.value.token);
    forgetToken(session.value.token);
  }
  session.value = undefined;
  fleet.value = emptyFleet;
  connection.value = { type: "connecting" };
  scope.value = unlimited;
  isLoaded.value = false;
  signInReason.value = reason;
}

export function reconnectNow(): void {
  feed?.retry();
}

/** Subscribes to a namespace, and returns whether the user has access. If so, the browser remembers the name. */
export async function showNamespace(name: string): Promise<boolean> {
  const isSeen = (await feed?.subscribeToNamespace(name)) === true;
  if (isSeen) rememberNamespace(name);
  return isSeen;
}
