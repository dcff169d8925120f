/** The person in a rehearsal: types commands, reads the fleet's answers, keeps the story, and tells the oracle. */
import { z } from "zod";
import { type ClaimOverview, type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { Sightings } from "../sometimes.ts";
import { claimsPath } from "./manifests.ts";
import { type Consent, Oracle, type Statement } from "./oracle.ts";
import type { Answer, SavedFleet, Stage, Start } from "./stage.ts";
import type { Application, Operation, Role } from "./steps.ts";

/** What the user remembers of an application. */
export interface Notes {
  readonly app: Application;
  /** The name of its Deployment, or of its project's database. */
  workload: string;
  isDeployed: boolean;
  isStopped: boolean;
  /** The last file that `bramble volume save` has written, with the contents of the files in it. */
  archive: { readonly file: string; readonly claim: string; readonly contents: readonly string[] } | undefined;
  /** The command that a warning has named for claims which a restore has parted. */
  reunion?: string | undefined;
  /** The boards of its starts, in order. Unlike `home`, the last may be unknown to the fleet. */
  readonly boards: string[];
  isRetained: boolean;
  /** The names of its PersistentVolumes, by claim. */
  readonly volumes: Map<string, string>;
  /** The manifests of PersistentVolumes that the user has deleted, by claim. */
  readonly savedVolumes: Map<string, object>;
  home: string | undefined;
  keeper: string | undefined;
  /** How many promotions the fleet had reported at its last start. */
  promotions: number;
}

const claimListSchema = z.object({
  items: z.array(
    z.object({
      metadata: z.object({ name: z.string(), deletionTimestamp: z.string().optional() }),
      spec: z.object({ volumeName: z.string().optional() }),
    }),
  ),
});
const eventListSchema = z.object({
  items: z.array(z.object({ reason: z.string().optional(), count: z.int().default(1) })),
});

export class User {
  readonly stage: Stage;
  readonly oracle = new Oracle();
  readonly sightings = new Sightings();
  readonly notes = new Map<string, Notes>();
  /** Boards whose cards are dead. */
  readonly dead = new Set<string>();
  /** Boards that have got a new card. */
  readonly reflashed = new Set<string>();
  readonly cutOff = new Set<string>();
  readonly withoutUplink = new Set<string>();
  nextKill: Extract<Operation, { type: "kill" }> | undefined;
  /** The last clone of a card, while that card is in the fleet. */
  clone: { readonly board: string; readonly putBack: () => void } | undefined;
  /** The last backup of the fleet, until the user creates or deletes objects: a restore would rightly undo that. */
  savedFleet: SavedFleet | undefined;
  /** Numbered steps, with what came of them indented below. */
  readonly story: string[] = [];
  readonly #onLine: (line: string) => void;
  #steps = 0;
  #observed: number;
  /** Set while commands run at once: what to do once their starts have been judged. */
  #afterwards: (() => void)[] | undefined;

  constructor(stage: Stage, onLine: (line: string) => void) {
    this.stage = stage;
    this.#onLine = onLine;
    this.#observed = stage.observations().length;
  }

  tell(step: string): void {
    this.#steps += 1;
    this.#line(`${String(this.#steps).padStart(2)}. ${step}`);
  }

  remark(text: string): void {
    for (const line of text.split("\n")) if (line.trim() !== "") this.#line(`      ${line}`);
  }

  async type(program: "bramble" | "kubectl", line: string): Promise<Answer> {
    const { stage } = this;
    const kill = program === "bramble" ? this.nextKill : undefined;
    this.tell(`${program} ${line}`);
    const answer = await (program === "bramble" ? stage.bramble(line, kill) : stage.kubectl(line));
    if (program === "bramble" || !answer.isOk) this.remark(answer.text);
    if (program === "bramble" && answer.isOk) this.sightings.sometimes(commandName(line));
    if (kill === undefined || answer.wasKilled !== true) return answer;
    this.nextKill = undefined;
    this.remark(`\`${commandName(line)}\` was ended by ${kill.by}, ${kill.calls} calls after its first write.`);
    this.sightings.sometimes("a command is killed");
    // Only the work on data is the fleet's. Half an apply is its user's to finish.
    if (!kill.isRepeated && line.startsWith("volume ") && !line.includes(" app/")) return answer;
    this.sightings.sometimes("a second attempt");
    return { ...(await this.type(program, line)), wasKilled: true };
  }

  /** Runs the actions at once. A start may follow from any of them, so the oracle judges only when it has all their consents. */
  async watchAfterwards(actions: readonly (() => Promise<unknown>)[]): Promise<void> {
    const afterwards: (() => void)[] = [];
    this.#afterwards = afterwards;
    const running = actions.map((action) => action());
    await Promise.allSettled(running);
    this.#afterwards = undefined;
    await Promise.all(running);
    await this.watch();
    for (const action of afterwards) action();
  }

  /** Types a command of `bramble` by which, if it succeeds, the application goes on with other data. */
  async agree(line: string, consent: Omit<Consent, "acceptsDamage">): Promise<boolean> {
    const answer = await this.type("bramble", line);
    if (!hasMadeRequest(answer)) return false;
    if (consent.replaces) this.oracle.givenUp(consent.namespace, consent.claims, this.stage.nowMs());
    await this.consent(answer, consent);
    return answer.isOk;
  }

  /** Like `agree`, for a command that may have replaced the data although it fails. */
  async order(line: string, consent: Omit<Consent, "acceptsDamage">): Promise<Answer> {
    const answer = await this.type("bramble", line);
    this.oracle.givenUp(consent.namespace, consent.claims, this.stage.nowMs());
    await this.consent(answer, consent);
    return answer;
  }

  /** Tells the oracle of a command that was just answered. */
  async consent({ text }: Answer, consent: Omit<Consent, "acceptsDamage">): Promise<void> {
    const end = this.oracle.consent({ ...consent, acceptsDamage: /damaged/i.test(text) });
    await this.watch();
    if (this.#afterwards === undefined) end();
    else this.#afterwards.push(end);
  }

  /** Lets the oracle judge what the applications have seen since the last call. Throws `Violation`. */
  async watch(): Promise<void> {
    if (this.#afterwards !== undefined) return;
    for (const observation of this.stage.observations().slice(this.#observed)) {
      this.#observed += 1;
      const start = observation.type === "start" && !observation.isReader ? observation : undefined;
      const notes = start && this.notes.get(start.namespace);
      if (start !== undefined && notes !== undefined) await this.#judgeStart(start, notes);
      else this.oracle.observe(observation, { wasPromoted: false });
    }
  }

  /** Waits until a pod starts in the namespace, or long enough. `action` is what may cause that. */
  async awaitStart(namespace: string, action: () => Promise<unknown>): Promise<boolean> {
    const { stage } = this;
    const before = stage.observations().length;
    const hasStarted = () =>
      stage
        .observations()
        .slice(before)
        .some((one) => one.type === "start" && one.namespace === namespace);
    await action();
    await stage.pass(stage.times.startMs, hasStarted);
    await this.watch();
    return hasStarted();
  }

  async overview(): Promise<Overview> {
    return overviewSchema.parse(await this.stage.get(overviewPath));
  }

  /** The rows of `bramble volume status`. */
  async status(): Promise<readonly ClaimOverview[]> {
    const { claims = [] } = await this.overview();
    for (const notes of this.notes.values()) {
      const row = claims.find(({ namespace, name }) => namespace === notes.app.name && name === notes.app.claims[0]);
      notes.home = row?.node ?? notes.home;
      notes.keeper = row?.copies[0]?.node ?? notes.keeper;
    }
    if (claims.some(({ copies }) => copies.some(({ state }) => state === "Complete")))
      this.sightings.sometimes("a copy is stated");
    this.oracle.stated(claims.map((row) => statementOf(row, 0)));
    return claims;
  }

  async statements(): Promise<readonly Statement[]> {
    const askedMs = this.stage.nowMs() - this.stage.times.slackMs;
    return (await this.status()).map((row) => statementOf(row, askedMs));
  }

  async boardAs(role: Role, notes: Notes): Promise<string> {
    await this.status();
    const { boards } = this.stage;
    const home = notes.home ?? boards[0] ?? "";
    const others = boards.filter((board) => board !== home);
    const keeper = others.find((board) => board === notes.keeper) ?? others[0] ?? "";
    return { home, keeper, other: others.find((board) => board !== keeper) ?? keeper }[role];
  }

  boardsOutOfReach(): readonly string[] {
    return this.stage.boards.filter(
      (board) => !this.stage.hasPower(board) || this.cutOff.has(board) || this.withoutUplink.has(board),
    );
  }

  /** The claims of the namespace that are not being deleted, with their volumes. */
  async claimsIn(namespace: string): Promise<ReadonlyMap<string, string | undefined>> {
    const { items } = claimListSchema.parse(await this.stage.get(claimsPath(namespace)));
    const lasting = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    const notes = this.notes.get(namespace);
    for (const { metadata, spec } of lasting)
      if (spec.volumeName !== undefined && notes?.app.claims.includes(metadata.name))
        notes.volumes.set(metadata.name, spec.volumeName);
    return new Map(lasting.map(({ metadata, spec }) => [metadata.name, spec.volumeName]));
  }

  async #judgeStart(start: Start, notes: Notes): Promise<void> {
    const { app, boards } = notes;
    // The user has allowed that in advance. The fleet may hear of it much later, but from now on this data is the application's.
    const isTakeover = app.hasStandby === true && isDecidedBySite(start, boards);
    const isCutOff = start.isCutOff && !isTakeover;
    this.remark(`${start.namespace} starts on ${start.board}.`);
    if (isTakeover && start.isCutOff) this.sightings.sometimes("a standby takes over without the leader");
    if (!isCutOff) {
      boards.push(start.board);
      notes.home = start.boards?.[app.claims[0] ?? ""] ?? start.board;
    }
    const wasPromoted = app.promotesItself && !isCutOff && ((await this.#wasPromoted(notes)) || isTakeover);
    this.oracle.observe({ ...start, isCutOff }, { wasPromoted });
  }

  async #wasPromoted(notes: Notes): Promise<boolean> {
    const { items } = eventListSchema.parse(await this.stage.get(`/api/v1/namespaces/${notes.app.name}/events`));
    const promotions = items.reduce((sum, { reason, count }) => sum + (reason === "Promoted" ? count : 0), 0);
    const wasPromoted = promotions > notes.promotions;
    notes.promotions = promotions;
    if (wasPromoted) this.sightings.sometimes("a promotion is reported");
    return wasPromoted;
  }

  #line(line: string): void {
    this.story.push(line);
    this.#onLine(line);
  }
}

/** Whether the former board is lost, or the application comes to a new one without the fleet. */
function isDecidedBySite({ board, reachable, isCutOff }: Start, earlier: readonly string[]): boolean {
  const former = earlier.at(-1);
  return former !== undefined && (reachable?.includes(former) === false || (isCutOff && !earlier.includes(board)));
}

/** A command that gives up waiting, or is killed, may have made its request all the same. */
export function hasMadeRequest({ isOk, text, wasKilled = false }: Answer): boolean {
  return isOk || wasKilled || /has not (become|finished)/.test(text);
}

function statementOf({ namespace, name, node, copies, backupAgeMs }: ClaimOverview, nowMs: number): Statement {
  const ages = copies.filter(({ state }) => state === "Complete" || state === "Stale");
  const spares = [...ages, { node: "the backup", ageMs: backupAgeMs }].flatMap(({ node: place, ageMs }) =>
    ageMs === undefined ? [] : [{ place, untilMs: nowMs - ageMs }],
  );
  return { namespace, claim: name, board: node, spares };
}

/** `volume trash restore`, without its arguments. */
function commandName(line: string): string {
  return /^(volume trash \S+|backup restore|(volume|backup|boards) \S+|\S+)/.exec(line)?.[0] ?? line;
}
