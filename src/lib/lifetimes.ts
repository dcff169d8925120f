/**
 * Everything that expires or grows, with the figures that the code obeys. `node scripts/lifetimes-docs.ts` makes
 * `docs/lifetimes.md` from this table.
 */

interface Row {
  readonly what: string;
  /** How the row is looked after. `{name}` stands for the row's figure of that name. */
  readonly how: string;
  readonly [figure: `${string}${"Ms" | "Bytes" | "Max" | "Percent"}`]: number;
}

/** The figures of a row that raises a problem before its end. */
export interface WarningTimes {
  /** The warning begins this long before the end. */
  readonly warnMs: number;
  /** The problem is critical from this long before the end. Without it, the problem is solved at the end. */
  readonly criticalMs?: number;
}

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const dayMs = 24 * hourMs;
const monthMs = 30 * dayMs;
const yearMs = 365 * dayMs;
const mebibyte = 2 ** 20;

/** These need no person. Where a renewal can fail, that is a problem. */
const renewing = {
  boardCertificate: {
    what: "a board's certificate",
    how: "Lasts {lifeMs}, and is renewed {renewMs} before its end, also after it. A failure is a [fault of the board](health.md), which names the date in the last {warnMs}.",
    lifeMs: yearMs,
    renewMs: yearMs / 3,
    warnMs: monthMs,
  },
  adminCertificate: {
    what: "the administrator's certificate, on a voter and in a laptop's kubeconfig",
    how: "Has the times of a board's. Any `bramble` command [renews it](operations.md#after-a-long-time), also after its end. A copy that was not renewed raises a warning {warnMs} ahead.",
    warnMs: monthMs,
  },
  orderedCertificate: {
    what: "a web site's certificate from ACME or cert-manager",
    how: "Renewed after two thirds of its life. A failed or refused order of Bramble's is a warning at once. Otherwise the warning comes {warnMs} ahead, or for a short life in its last sixth. Critical {criticalMs}.",
    warnMs: 14 * dayMs,
    criticalMs: 0,
  },
  podToken: {
    what: "a pod's token",
    how: "Lasts {lifeMs} unless the pod asks for another time, and is renewed within {renewMs} at the latest.",
    lifeMs: hourMs + 7_000,
    renewMs: dayMs,
  },
  frontProxyCertificate: {
    what: "a voter's certificate for API extensions",
    how: "Replaced after {renewMs}.",
    renewMs: monthMs,
  },
  providerKeys: {
    what: "the keys of an OpenID Connect provider",
    how: "Fetched again after {renewMs}. The last ones are kept while the provider is away.",
    renewMs: hourMs,
  },
  fallbackCertificate: {
    what: "the proxy's certificate for hosts without one",
    how: "Lasts {lifeMs}, and is made anew after each boot. No browser trusts it anyway.",
    lifeMs: 10 * yearMs,
  },
} satisfies Record<string, Row>;

/** Only a person can replace these. */
const warning = {
  fleetCa: {
    what: "the fleet's CA",
    how: "Lasts {lifeMs}. A warning comes {warnMs} ahead, and is critical {criticalMs}. [`bramble rekey`](design/rekey.md#the-end-of-a-ca) makes a new one.",
    lifeMs: 20 * yearMs,
    warnMs: yearMs,
    criticalMs: monthMs,
  },
  ownCertificate: {
    what: "your own certificate in a Secret, for a web site or an MqttBridge",
    how: "A warning comes {warnMs} ahead, and is critical {criticalMs}. Replace the Secret.",
    warnMs: monthMs,
    criticalMs: 0,
  },
  personCertificate: {
    what: "a person's certificate",
    how: "Lasts as requested, {lifeMs} at most, and is never renewed. A warning comes {warnMs} ahead, unless it was given for less than twice that, or the person has a later one.",
    lifeMs: yearMs,
    warnMs: monthMs,
  },
  card: {
    what: "a board's card",
    how: "Wears out with its writes. More than {dailyBytes} a day is [a fault that names the writer](health.md#writes-to-the-card).",
    dailyBytes: 3e9,
  },
  rememberedBrowser: {
    what: "a remembered browser",
    how: "Stays signed in for {lifeMs}. A warning comes {warnMs} ahead. `bramble dashboard` prints a new link.",
    lifeMs: yearMs,
    warnMs: monthMs,
  },
  invitationToken: {
    what: "the token of the dashboard's **Give access**",
    how: "Ends after {lifeMs}. A warning comes {warnMs} ahead. **New link** makes a new one for the same grant.",
    lifeMs: yearMs,
    warnMs: monthMs,
  },
} satisfies Record<string, Row>;

/** These are meant to end, or last until a person ends them. Nothing that runs depends on their time. */
const ending = {
  joinToken: {
    what: "a join token",
    how: "Ends after {lifeMs}, or `--ttl`. Boards that have joined do not need it.",
    lifeMs: dayMs,
  },
  waitingList: {
    what: "a token for approval, and its [waiting list](guides/adding-and-replacing-a-board.md)",
    how: "Lasts until it is deleted, or for `--ttl`. Lists up to {boardsMax} boards, and as many denied ones. A board's new address is saved after {updateMs} at the earliest.",
    boardsMax: 100,
    updateMs: hourMs,
  },
  notNow: {
    what: 'a container\'s ["not now"](guides/safe-rollouts.md#not-now)',
    how: "Delays one update, reboot or upgrade by {defaultMs}, or by `bramble.io/may-stop-limit` up to {longestMs}. If an update is called off while the container is busy, its wait still counts within {rememberedMs}.",
    defaultMs: hourMs,
    longestMs: dayMs,
    rememberedMs: 8 * dayMs,
  },
  dashboardLink: { what: "a link to the dashboard", how: "Works once, within {lifeMs}.", lifeMs: 15 * minuteMs },
  dashboardToken: {
    what: "the token of `bramble dashboard`",
    how: "Ends after {lifeMs}, or `--ttl`.",
    lifeMs: 12 * hourMs,
  },
  releaseSignature: {
    what: "a release's signature",
    how: "Starts upgrades for {lifeMs}, or `--valid-for`. An installed release keeps running.",
    lifeMs: yearMs,
  },
  grant: {
    what: "grants of `bramble access` and `bramble telemetry`, and tokens in Secrets",
    how: "Last until they are revoked, or the fleet is rekeyed.",
  },
  keys: {
    what: "the keys for tokens, Secrets, WireGuard, releases and the ACME account",
    how: "Never expire.",
  },
  revocation: {
    what: "revocations, and the keys of removed boards",
    how: "Are kept for good, one short record each.",
  },
} satisfies Record<string, Row>;

/** These grow up to a limit, at which the oldest part goes. */
const bounded = {
  containerLog: {
    what: "a container's log",
    how: "Two files of {fileBytes}, or `--container-log-max-size`.",
    fileBytes: 5_000_000,
  },
  keptLogs: {
    what: "logs of removed containers",
    how: "Kept for {ageMs} and up to {totalBytes} on each board, or `--kept-logs-max-age` and `--kept-logs-max-size`. Each workload keeps its last {workloadLogsMax}.",
    ageMs: 7 * dayMs,
    // A week of an hourly CronJob. Each log makes every clean-up slower.
    workloadLogsMax: 200,
    totalBytes: 100_000_000,
  },
  history: {
    what: "the [history](guides/monitoring.md#what-happened)",
    how: "Kept for {ageMs}, at most {countMax} entries, or {perBoardMax} for each board if that is more. The largest source of the largest namespace loses its oldest first. A voter that cannot write holds {waitingMax}.",
    ageMs: 90 * dayMs,
    countMax: 4000,
    perBoardMax: 50,
    waitingMax: 2000,
  },
  historySource: {
    what: "one [source](design/history.md#rates-and-shares) of the history",
    how: "{burstMax} entries at once, then one in {refillMs}. The rest is counted.",
    burstMax: 120,
    refillMs: 5 * minuteMs,
  },
  boardJournal: {
    what: "a board's own entries for the history",
    how: "{countMax} until a voter has them. The oldest crash of a container goes first.",
    countMax: 100,
  },
  auditLog: { what: "the audit log", how: "{filesMax} files of {fileBytes}.", filesMax: 4, fileBytes: 8 * mebibyte },
  proxyLog: {
    what: "the proxy's log",
    how: "Is in memory, and emptied at a reload when it exceeds {fileBytes}.",
    fileBytes: mebibyte / 4,
  },
  events: {
    what: "events",
    how: "Kept in memory for {ageMs}, at most {countMax}. A board without a link holds {waitingMax}.",
    ageMs: hourMs,
    countMax: 1_000,
    waitingMax: 500,
  },
  measurements: {
    what: "the charts of boards and applications",
    how: "Kept for the month that they show, and forgotten {deletedMs} after a deletion. At most {applicationsMax} applications and services, and {perBoardMax} more for each board; namespaces share them evenly.",
    deletedMs: dayMs,
    applicationsMax: 150,
    perBoardMax: 5,
  },
  savedCharts: {
    what: "a voter's file with the charts",
    how: "Problems save it {burstMax} times in a row, and then every {everyMs}. It is rewritten when it has grown by its own size and {slackBytes}.",
    burstMax: 12,
    everyMs: 6 * hourMs,
    slackBytes: mebibyte,
  },
  alerts: {
    what: "a receiver's open and undelivered alerts",
    how: "At most {countMax} of [each group](design/monitoring.md#limits-of-a-receiver).",
    countMax: 100,
  },
  alertSource: {
    what: "[alerts](design/monitoring.md#limits-of-a-receiver) of one source",
    how: "{burstMax} turns at once, then one in {refillMs}.",
    burstMax: 40,
    refillMs: 10 * minuteMs,
  },
  storeHistory: {
    what: "earlier versions of objects",
    how: "{revisionsMax} revisions or {ageMs}, or `--history` and `--history-age`.",
    revisionsMax: 5_000,
    ageMs: hourMs,
  },
  raftLog: {
    what: "a voter's log of changes",
    how: "Cut behind a checkpoint, which comes after {entriesMax} entries or {totalBytes}.",
    entriesMax: 40_000,
    totalBytes: 32 * mebibyte,
  },
  quarantine: { what: "a voter's damaged data", how: "Only the first and the latest are kept." },
  workloadRevisions: {
    what: "revisions of a workload, with their kept values",
    how: "{countMax}, or its `revisionHistoryLimit`.",
    countMax: 10,
  },
  waitingRuns: {
    what: "runs of a CronJob that wait for a board",
    how: "One. Later ones are [skipped and counted](design/controllers.md#cronjobs).",
  },
  finishedJobs: {
    what: "finished Jobs of a CronJob",
    how: "{succeededMax} successful and {failedMax} failed, or its history limits.",
    succeededMax: 3,
    failedMax: 1,
  },
  boardJobRuns: {
    what: "[runs of a BoardJob](design/board-jobs.md) on each board",
    how: "The last {countMax}, and the last one that did not succeed. Each has the last {logBytes} of its log; the oldest logs go beyond {allLogsBytes}.",
    countMax: 10,
    logBytes: 2_000,
    allLogsBytes: 8_000,
  },
  finishedPods: { what: "finished pods", how: "{countMax} in the whole fleet.", countMax: 500 },
  signingRequests: {
    what: "CertificateSigningRequests",
    how: "Deleted {decidedMs} after the decision, or after {pendingMs} without one.",
    decidedMs: hourMs,
    pendingMs: dayMs,
  },
  images: {
    what: "unused images",
    how: "Removed when the disk is {fullPercent} full, or `--image-gc-high-threshold`. Those of CronJobs and stopped workloads go last. An unfinished download goes after {unfinishedMs}.",
    fullPercent: 85,
    unfinishedMs: dayMs,
  },
  triedBuilds: { what: "the list of image updates that were undone", how: "The last {countMax}.", countMax: 64 },
  trash: {
    what: "[the trash](design/trash.md)",
    how: "Kept for {ageMs} of the board's running time by default, and shorter on a full disk. It has a volume's data from before its last {updatesMax} updates.",
    ageMs: 7 * dayMs,
    updatesMax: 2,
  },
  deletedApplications: {
    what: "[the objects and files of a deleted application](design/applications.md#restoring)",
    how: "Kept while a trash has its data. If it had none, or its claims stayed, kept for {ageMs}. Removed {graceMs} after its data has gone or it runs again, but {ageMs} after a restore that has failed. The oldest go when a namespace has more than {namespaceBytes}.",
    ageMs: 7 * dayMs,
    graceMs: 10 * minuteMs,
    namespaceBytes: 8 * mebibyte,
  },
  trashedFiles: {
    what: "[files that were removed or replaced](design/claim-files.md#the-trash) in a claim",
    how: "As long as the trash keeps a volume, and at most {countMax} for each claim.",
    countMax: 200,
  },
  backups: {
    what: "backups",
    how: "The last {countMax}, or the schedule's `keep`. restic's cache is in memory, and goes after its jobs.",
    countMax: 7,
  },
  bridgeBacklog: {
    what: "a bridge's backlog and parked messages",
    how: "{totalBytes} on each board, or its `keep`. Nearing the limit is a critical problem.",
    totalBytes: 100 * mebibyte,
  },
  bridgeSessions: {
    what: "sessions of absent clients at a bridge",
    how: "At most {countMax}, for {ageMs}.",
    countMax: 128,
    ageMs: 7 * dayMs,
  },
  programVersions: { what: "versions of the program and the system", how: "The current and the previous one." },
  voterCaches: {
    what: "a voter's caches",
    how: "{valueCharactersMax} characters of stored values, and {tokensMax} checked tokens.",
    valueCharactersMax: 2_000_000,
    tokensMax: 1_000,
  },
  claims: { what: "the data in claims", how: "Is yours. A claim or a disk that fills up raises a problem." },
} satisfies Record<string, Row>;

export const lifetimeGroups = { renewing, warning, ending, bounded };
export const lifetimes = { ...renewing, ...warning, ...ending, ...bounded };
