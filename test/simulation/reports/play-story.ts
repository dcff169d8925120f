/** Plays a story, and judges what the fleet reports during it and afterwards. */
import { siteLabel } from "#api/board-labels.ts";
import { settleMs } from "#capabilities/history/leader/record/history-clock.ts";
import type { Alert } from "#capabilities/monitoring/contract/alert-receiver.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";
import { Sightings } from "../sometimes.ts";
import { judgeAlerts, judgeHistory, listTimes } from "./judge-history.ts";
import { TopicJudge } from "./judge-topics.ts";
import { images } from "./report-board.ts";
import { ReportFleet } from "./report-fleet.ts";
import type { ReportVoter } from "./report-voter.ts";
import { boardNames, type Step, type Story, voterNames } from "./story.ts";
import { describeSpan } from "./truth.ts";

export interface Outcome {
  /** What was reported wrongly, each as `harm: facts`. */
  readonly faults: readonly string[];
  /** The story, the truth and the history. */
  readonly lines: readonly string[];
  readonly sightings: Sightings;
}

/** The topics are judged when no board, leader or clock has changed for this long. */
const calmMs = 35_000;
const daemonSets = "/apis/apps/v1/namespaces/default/daemonsets";
const receiver = {
  apiVersion: "bramble.io/v1",
  kind: "AlertReceiver",
  metadata: { name: "phone" },
  spec: { type: "webhook", url: "http://receiver.example/" },
};

export async function playStory(seed: number, story: Story, logWith: (clock: Clock) => Logger): Promise<Outcome> {
  using fleet = new ReportFleet(seed, story, await SingleVoterStore.open(), logWith);
  return await new Play(fleet, story).run();
}

class Play {
  readonly #fleet: ReportFleet;
  readonly #story: Story;
  readonly #judge: TopicJudge;
  readonly #faults: string[] = [];
  readonly #lines: string[] = [];
  readonly #sightings = new Sightings();
  readonly #watched = new WeakMap<ReportVoter, ReadonlyMap<string, string>>();
  #applied = images.first;
  #appliedMs = 0;

  constructor(fleet: ReportFleet, story: Story) {
    this.#fleet = fleet;
    this.#story = story;
    this.#judge = new TopicJudge(fleet);
  }

  async run(): Promise<Outcome> {
    const fleet = this.#fleet;
    const { steps, ...setting } = this.#story;
    this.#lines.push(JSON.stringify(setting));
    await fleet.request({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: "default" } } });
    await fleet.request({ method: "POST", path: "/apis/bramble.io/v1/alertreceivers", body: receiver });
    await fleet.pass(20_000);
    for (const [index, board] of boardNames.entries()) {
      const body = { metadata: { labels: { [siteLabel]: setting.sites[index] } } };
      await fleet.request({
        method: "PATCH",
        path: `/api/v1/nodes/${board}`,
        contentType: "application/merge-patch+json",
        body,
      });
    }
    // A voter that has just started takes a step of its clock for a correction.
    fleet.leap(settleMs);
    await this.#apply(images.first);
    await fleet.pass(70_000);
    let healedMs = 0;
    for (const step of steps) {
      await fleet.pass(step.afterMs);
      await this.#lookAtTopics();
      await this.#take(step);
      healedMs = Math.max(healedMs, fleet.nowMs + ("forMs" in step ? step.forMs : 0));
    }
    // The last moment at which a board is still offline shows the most.
    await fleet.pass(Math.max(0, healedMs - fleet.nowMs - 1));
    await this.#lookAtTopics();
    await fleet.pass(150_000);
    await this.#lookAtTopics();
    await this.#judgeEnd();
    return { faults: this.#faults, lines: this.#lines, sightings: this.#sightings };
  }

  async #take(step: Step): Promise<void> {
    const fleet = this.#fleet;
    this.#lines.push(`${(fleet.nowMs / 1000).toFixed(1)} s: ${JSON.stringify(step)}`);
    this.#sightings.sometimes(step.type);
    if (step.type === "handover") fleet.handOver();
    else if (step.type === "clock step") fleet.stepClock(step.byMs);
    else if (step.type !== "release") fleet.suffer(this.#findBoards(step.on), step.type, step.forMs);
    else if (fleet.leader !== undefined) await this.#apply(step.isBad ? images.bad : images.good);
  }

  #findBoards(target: string): readonly string[] {
    if (target === "the leader") return [this.#fleet.leader?.member.node ?? "b1"];
    if (target === "two voters") return voterNames.slice(1);
    if (target === "the site") return this.#listSite(this.#story.sites.at(-1));
    return target === "all boards" ? boardNames : [target];
  }

  #listSite(site: string | undefined): readonly string[] {
    return boardNames.filter((_, index) => this.#story.sites[index] === site);
  }

  async #apply(image: string): Promise<void> {
    const { isProject } = this.#story;
    const labels = {
      "app.kubernetes.io/name": "app",
      ...(isProject && { "bramble.io/compose-project": "default.shop" }),
    };
    const care = { "bramble.io/auto-rollback": "true" };
    const digest = image.split(":")[1];
    const apply = (path: string, body: object) =>
      this.#fleet.request({
        method: "PATCH",
        path,
        query: { fieldManager: "user", force: "true" },
        contentType: "application/apply-patch+yaml",
        body,
      });
    this.#applied = image;
    this.#appliedMs = this.#fleet.nowMs;
    if (isProject)
      await apply("/apis/bramble.io/v1/namespaces/default/projects/default.shop", {
        apiVersion: "bramble.io/v1",
        kind: "Project",
        metadata: { name: "default.shop", labels, annotations: care },
        spec: { services: [{ kind: "DaemonSet", name: "app", digest }] },
      });
    await apply(`${daemonSets}/app`, {
      apiVersion: "apps/v1",
      kind: "DaemonSet",
      metadata: { name: "app", labels, annotations: { ...care, ...(isProject && { "bramble.io/applied": digest }) } },
      spec: {
        selector: { matchLabels: labels },
        template: {
          metadata: { labels },
          spec: { automountServiceAccountToken: false, containers: [{ name: "main", image }] },
        },
      },
    });
  }

  async #readStoredImage(): Promise<string> {
    const set = await this.#fleet.request({ method: "GET", path: `${daemonSets}/app` });
    return Object(set).spec.template.spec.containers[0].image;
  }

  /** Reads the topics of the watched voter and of one other, as a browser that has just connected. */
  async #lookAtTopics(): Promise<void> {
    const { truth, machines, nowMs, leader } = this.#fleet;
    const watched = machines.get(this.#story.watched ?? "")?.voter;
    if (watched !== undefined && !this.#watched.has(watched)) {
      this.#watched.set(watched, watched.readTopics());
      return;
    }
    const spans = [...boardNames.flatMap((board) => truth.outages.of(board)), ...truth.terms, ...truth.clocks];
    const changes = [this.#appliedMs, ...spans.flatMap(({ fromMs, toMs }) => [fromMs, toMs])].filter(Number.isFinite);
    if (leader === undefined || nowMs - Math.max(...changes) < calmMs) return;
    const release = { applied: this.#applied, stored: await this.#readStoredImage() };
    const voters = Array.from(machines.values()).flatMap(({ voter }) => (voter?.leader && voter) || []);
    const other = voters[Math.floor(nowMs) % voters.length];
    for (const voter of voters.filter((each) => each === watched || each === other)) {
      const { node } = voter.member;
      using fresh = this.#watched.has(voter) ? undefined : voter.readTopics();
      for (const fault of this.#judge.judge(node, this.#watched.get(voter) ?? fresh ?? new Map(), release))
        this.#faults.push(`${fault}, on ${node} at ${nowMs}`);
    }
    const isSomeOffline = boardNames.some((board) => truth.outages.findOpen(board));
    if (isSomeOffline)
      this.#sightings.sometimes(
        release.applied === release.stored ? "a look with a board offline" : "an undo with a board offline",
      );
  }

  async #judgeEnd(): Promise<void> {
    const { truth, store, leader, delivered } = this.#fleet;
    const entries = (await leader?.readHistory()) ?? [];
    const alerts = delivered
      .flatMap((body): Alert[] => JSON.parse(body).alerts)
      .filter(({ problem, endsAt }) => endsAt !== undefined && /\.(offline|away)$/.test(problem))
      .map((alert) => ({
        ...alert,
        nodes: alert.problem.startsWith("site.") ? this.#listSite(alert.problem.split(".")[1]) : [alert.node ?? ""],
      }));
    this.#faults.push(
      ...judgeHistory(entries, truth),
      ...judgeAlerts(alerts, truth),
      ...(await this.#judgeRollout(entries)),
    );
    const { revision } = store.reader;
    await this.#fleet.pass(60_000);
    const { items } = await store.reader.range({ prefix: "/", keysOnly: true });
    // A rollout watches its pods for minutes.
    for (const { key, modRevision } of items)
      if (modRevision > revision && !/\/(pods|rolloutstates)\//.test(key)) this.#faults.push(`write when idle: ${key}`);
    this.#sightings.sometimes("an alert ends", alerts.length);
    for (const board of boardNames)
      this.#lines.push(`${board} was offline: ${truth.outages.of(board).map(describeSpan).join(", ")}`);
    this.#lines.push(`leaders: ${truth.terms.map((term) => `${term.leader} ${describeSpan(term)}`).join(", ")}`);
    for (const entry of entries) {
      const {
        type,
        title,
        detail = "",
        startsAt,
        durationSeconds,
        mayHaveBegunEarlier,
        mayHaveEndedEarlier,
        count,
      } = entry;
      const times = listTimes(startsAt, truth).map((ms) => `${mayHaveBegunEarlier ? "≤" : ""}${ms / 1000}`);
      const length = durationSeconds === undefined ? "" : ` + ${mayHaveEndedEarlier ? "≤" : ""}${durationSeconds}`;
      this.#lines.push(
        `  ${times.join(" or ")}${length}: ${title}${count > 1 ? ` (${count} times)` : ""}. ${detail.slice(0, 70)}`,
      );
      const isBound = mayHaveBegunEarlier || mayHaveEndedEarlier;
      this.#sightings.sometimes(
        `${entry.kind === "Site" ? "site's " : ""}${type} entry${isBound ? " with a bound" : ""}`,
      );
    }
  }

  async #judgeRollout(entries: readonly HistoryEntry[]): Promise<string[]> {
    const problems = entries.filter(({ type }) => type === "problem");
    const isUndone = (await this.#readStoredImage()) !== this.#applied;
    if (this.#applied === images.first) return problems.map(({ title }) => `invented problem: ${title}`);
    if (this.#applied === images.bad && !isUndone) return ["no undo: the bad release stays"];
    const undos = problems.filter(({ title }) => title.includes("undone"));
    if (isUndone !== undos.length > 0) return [`false outcome: the history has ${undos.length} undos`];
    return undos
      .filter(({ detail = "" }) => /is Degraded: .*offline/.test(detail))
      .map(({ detail }) => `false reason: ${detail}`);
  }
}
