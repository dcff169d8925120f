/** Plays one story on a fleet, and has it judged. */
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Project } from "#capabilities/rollouts/contract/projects/project.ts";
import type { RolloutState } from "#capabilities/rollouts/contract/rollout-state.ts";
import { assert, unreachable } from "#lib/assert.ts";
import { Sightings } from "../sometimes.ts";
import { describeDeed, describeSetting } from "./describe-story.ts";
import type { RolloutFleet } from "./fleet/rollout-fleet.ts";
import { type End, isAnyBoardBehind, judgeBoards, judgeStatus } from "./judge-end.ts";
import {
  daemonSetOf,
  groupVariantOf,
  ownVariantOf,
  policyOf,
  projectOf,
  sensorDevice,
  settingsOf,
  targetOf,
  tokenVariant,
  type Variant,
} from "./manifests.ts";
import { Observer, type Violation } from "./observer.ts";
import { type Deed, goesBack, type Release, type Spell, type Story } from "./story.ts";

const minuteMs = 60_000;
const awayMs = 3 * 7 * 24 * 60 * minuteMs;
const checkEveryMs = 10_000;
/** Far more than any rollout here needs, even if it waits for boards that went away. */
const timeoutMs = 90 * minuteMs;
const paths = {
  sets: "/apis/apps/v1/namespaces/default/daemonsets",
  projects: "/apis/bramble.io/v1/namespaces/default/projects",
  pods: "/api/v1/namespaces/default/pods",
  values: "/api/v1/namespaces/default/configmaps",
  rollouts: "/apis/bramble.io/v1/namespaces/default/rolloutstates",
};

export interface Outcome {
  readonly lines: readonly string[];
  readonly violation: Violation | undefined;
  readonly sightings: Sightings;
}

export function playStory(fleet: RolloutFleet, story: Story, onLine = (_: string) => {}): Promise<Outcome> {
  return new Performance(fleet, story, onLine).play();
}

class Performance {
  readonly #fleet: RolloutFleet;
  readonly #story: Story;
  readonly #onLine: (line: string) => void;
  readonly #lines: string[] = [];
  readonly #sightings = new Sightings();
  readonly #observer: Observer;
  readonly #dead = new Set<string>();
  readonly #replaced = new Set<string>();
  /** What lasts for weeks, at most one for each board. */
  readonly #spells = new Map<string, { readonly type: Spell; readonly end: () => unknown }>();
  readonly #pins = new Map<string, Release>();
  /** The DaemonSets that no Project owns. */
  readonly #unretired = new Set<string>();
  readonly #variants = new Set<string>();
  #projectReference: object | undefined;
  #mode = 0;
  /** When the last mishap ends. */
  #calmMs = 0;

  constructor(fleet: RolloutFleet, story: Story, onLine: (line: string) => void) {
    this.#fleet = fleet;
    this.#story = story;
    this.#onLine = onLine;
    this.#observer = new Observer(
      story,
      () => this.#nowMs,
      (line) => this.#tell(line),
      this.#sightings,
    );
  }

  get #nowMs(): number {
    return this.#fleet.clock.monotonicMs();
  }

  async play(): Promise<Outcome> {
    await this.#found();
    const beganMs = this.#nowMs;
    for (const step of this.#story.steps) {
      await this.#fleet.pass(beganMs + step.atMs - this.#nowMs);
      if (this.#observer.violation !== undefined) break;
      this.#tell(describeDeed(this.#story, step));
      this.#sightings.sometimes(step.type);
      await this.#act(step);
    }
    const violation = (await this.#awaitEnd()) ?? (await this.#endSpells());
    return { lines: this.#lines, violation, sightings: this.#sightings };
  }

  async #found(): Promise<void> {
    const fleet = this.#fleet;
    const observer = this.#observer;
    const { boards, settings, releases } = this.#story;
    for (const line of describeSetting(this.#story)) this.#tell(line);
    const isNeeded = (need: string) => releases.some(({ needs }) => needs.some((each) => each === need));
    await fleet.apply("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: "default" } });
    await fleet.apply(paths.values, settingsOf(0));
    if (isNeeded("value")) await fleet.apply(paths.values, tokenVariant);
    if (isNeeded("device")) await fleet.apply("/apis/bramble.io/v1/devices", sensorDevice);
    if (typeof settings.care !== "string")
      await fleet.apply("/apis/bramble.io/v1/rolloutpolicies", policyOf(settings.care));
    fleet.follow<DaemonSet>(paths.sets, ({ metadata: { name, ownerReferences = [] }, spec }, isGone) => {
      if (settings.project === undefined) observer.templateChanged(spec.template);
      this.#unretired[isGone || ownerReferences.length > 0 ? "delete" : "add"](name);
    });
    fleet.follow<Project>(paths.projects, ({ apiVersion, kind, metadata: { name, uid }, spec }) => {
      observer.templateChanged(spec.current?.template);
      this.#projectReference = { apiVersion, kind, name, uid, controller: true };
    });
    fleet.follow<Pod>(paths.pods, (pod, isGone) => observer.podChanged(pod, isGone));
    fleet.follow<RolloutState>(paths.rollouts, ({ status }) => observer.rolloutChanged(status));
    for (const plan of boards) fleet.addBoard(plan, observer.boardAdded(plan));
    await fleet.pass(5_000);
    await this.#push(0);
    await fleet.pass(45_000);
  }

  async #act(deed: Deed): Promise<void> {
    const fleet = this.#fleet;
    switch (deed.type) {
      case "release":
        return this.#push(deed.release);
      case "interrupted apply":
        return this.#push(deed.release, deed.writes);
      case "group value":
        this.#observer.wishes.group = deed.value;
        return this.#setValue(groupVariantOf(deed.value));
      case "own value":
        this.#observer.wishes.own.set(deed.board, deed.value);
        return this.#setValue(ownVariantOf(deed.board, deed.value));
      case "cut in its turn":
        return fleet.board(deed.board).ambush(deed.after, () => {
          const cut = { type: "pulled cable", boards: [deed.board], forMs: deed.forMs } as const;
          this.#tell(describeDeed(this.#story, cut));
          this.#sightings.sometimes("a link drops in a turn");
          void this.#act(cut);
        });
      case "power cut":
      case "pulled cable":
      case "uncertain clock":
      case "sale":
        for (const board of deed.boards) fleet.clock.after(deed.forMs, fleet.board(board).suffer(deed.type));
        this.#calmMs = Math.max(this.#calmMs, this.#nowMs + deed.forMs);
        return;
      case "dies":
        if (this.#replaced.has(deed.board)) return;
        fleet.board(deed.board).suffer("power cut");
        this.#dead.add(deed.board);
        return;
      case "leaves":
      case "stays busy":
      case "is pinned":
        return this.#beginSpell(deed.type, deed.board);
      case "is replaced":
        return this.#replace(deed.board);
      case "loses its pod":
        for (const name of this.#observer.excusePodsOf(deed.board, deed.role))
          await fleet.remove(`${paths.pods}/${name}`);
        return;
      case "new leader":
        return fleet.changeLeader();
      default:
        return unreachable(deed);
    }
  }

  /** Writes in the order of an apply. With `writes`, it ends after at most so many of the changed DaemonSets. */
  async #push(number: number, writes?: number): Promise<void> {
    const story = this.#story;
    const release = story.releases[number];
    assert(release !== undefined, "the story has the release");
    this.#observer.wishes.isInterrupted = writes !== undefined;
    if (writes === undefined) this.#observer.pushed(release);
    const isApply = release.changes !== "value";
    if (isApply && story.settings.project) await this.#fleet.apply(paths.projects, projectOf(release, story.settings));
    if (release.mode !== this.#mode) await this.#fleet.apply(paths.values, settingsOf(release.mode));
    this.#mode = release.mode;
    const changed = release.services.filter(({ since }) => since === number);
    const written = writes === undefined ? release.services : changed.slice(0, -1).slice(0, writes);
    if (isApply)
      for (const service of written) await this.#fleet.apply(paths.sets, daemonSetOf(story, release, service));
    if (isApply && writes === undefined) await this.#retireAllBut(release);
  }

  /** An apply hands the services that have left the file to the Project, and the leader deletes them later. */
  async #retireAllBut({ services }: Release): Promise<void> {
    const metadata = { ownerReferences: [this.#projectReference] };
    for (const name of this.#unretired.difference(new Set(services.map(({ name }) => name))))
      await this.#fleet.patch(`${paths.sets}/${name}`, { metadata });
  }

  /** Writes like `bramble values set`. The variant of an apply would belong to the code beside it. */
  async #setValue(variant: Variant): Promise<void> {
    const { name } = variant.metadata;
    this.#calmMs = Math.max(this.#calmMs, this.#nowMs);
    if (this.#variants.has(name)) await this.#fleet.patch(`${paths.values}/${name}`, variant);
    else await this.#fleet.create(paths.values, variant);
    this.#variants.add(name);
  }

  async #beginSpell(type: Spell, name: string): Promise<void> {
    const board = this.#fleet.board(name);
    const [release] = this.#observer.wishes.listServed(board.engine.listServing(), board.plan);
    if (this.#spells.has(name) || this.#replaced.has(name)) return;
    if (type !== "is pinned") {
      this.#spells.set(name, { type, end: board.suffer(type === "leaves" ? "power cut" : "sale") });
    } else if (release !== undefined && this.#observer.isAtRest(name)) {
      this.#spells.set(name, { type, end: () => this.#setPin(name, undefined) });
      await this.#setPin(name, release);
    }
  }

  /** `release` is the one that the board runs. */
  async #setPin(name: string, release: Release | undefined): Promise<void> {
    this.#observer.pinChanged(name, release !== undefined);
    if (release === undefined) this.#pins.delete(name);
    else this.#pins.set(name, release);
    const verb = release === undefined ? "unpin" : "pin";
    const { isOk, text } = await this.#fleet.bramble(
      `rollout ${verb} ${targetOf(this.#story.settings)} --board ${name}`,
    );
    assert(isOk, `the fleet accepts ${verb}: ${text}`);
    this.#tell(`  ${text.trim()}`);
    this.#sightings.sometimes(`bramble rollout ${verb}`);
  }

  async #replace(name: string): Promise<void> {
    if (this.#replaced.has(name) || this.#spells.has(name)) return;
    this.#replaced.add(name);
    const fleet = this.#fleet;
    const { plan } = fleet.board(name);
    fleet.board(name).retire();
    this.#dead.delete(name);
    const events = this.#observer.boardAdded(plan);
    await fleet.remove(`/api/v1/nodes/${name}`);
    fleet.clock.after(minuteMs, () => fleet.addBoard(plan, events));
    this.#calmMs = Math.max(this.#calmMs, this.#nowMs + minuteMs);
  }

  async #endSpells(): Promise<Violation | undefined> {
    if (this.#spells.size === 0) return undefined;
    // No sale lasts beyond the limit of "not now".
    for (const { type, end } of this.#spells.values()) if (type === "stays busy") end();
    this.#fleet.leap(awayMs);
    this.#observer.leapt();
    await this.#fleet.pass(checkEveryMs);
    for (const [name, { type, end }] of this.#spells) {
      this.#tell(`three weeks later, it is over that ${name} ${type}`);
      if (type !== "stays busy") await end();
    }
    this.#spells.clear();
    this.#calmMs = this.#nowMs;
    return this.#awaitEnd();
  }

  /** Waits until the fleet is quiet and as it should be. Returns what is still wrong at the timeout. */
  async #awaitEnd(): Promise<Violation | undefined> {
    const observer = this.#observer;
    const endMs = Math.max(this.#calmMs, this.#nowMs) + timeoutMs;
    let statusAgainMs = 0;
    while (observer.violation === undefined) {
      await this.#fleet.pass(checkEveryMs);
      const isLast = this.#nowMs >= endMs;
      const end = this.#readEnd();
      if (!isLast && this.#nowMs < Math.max(this.#calmMs, observer.lastChangeMs) + quietMsOf(end)) continue;
      let wrong = judgeBoards(end);
      if (wrong === undefined && isAnyBoardBehind(end)) {
        if (!isLast && this.#nowMs < statusAgainMs) continue;
        statusAgainMs = this.#nowMs + 5 * minuteMs;
        wrong = judgeStatus(end, await this.#fleet.bramble(`rollout status ${targetOf(end.settings)} --watch=false`));
      }
      if (wrong !== undefined && isLast) this.#tell(`WRONG: ${wrong.message}`);
      if (wrong === undefined || isLast) return observer.violation ?? wrong;
    }
    return observer.violation;
  }

  #readEnd(): End {
    const { wishes, rollout } = this.#observer;
    const { applied, isInterrupted } = wishes;
    const release = applied.at(-1);
    assert(release !== undefined, "a release has been applied");
    const { settings } = this.#story;
    // Without automatic rollback, nothing ends a release that has cut its board's link.
    const staysCutOff = !goesBack(settings);
    const boards = Array.from(this.#fleet.boards.values(), ({ name, plan, engine }) => ({
      plan,
      isGone: this.#dead.has(name) || this.#spells.get(name)?.type === "leaves" || (staysCutOff && engine.cutsLink),
      isBusy: this.#spells.get(name)?.type === "stays busy",
      isNew: this.#replaced.has(name),
      pin: this.#pins.get(name),
      hasWorked: this.#observer.hasWorked(name),
      isDownByHand: this.#observer.isDownByHand(name),
      hasHadTurn: this.#observer.hasHadTurn(name),
      mayBlameValue: this.#observer.countValueDoubts(name) > 1,
      serving: wishes.listServed(engine.listServing(), plan),
      outdated: (["own", "group"] as const).filter((kind) =>
        engine.listServing().some(({ service, values }) => values[kind] !== wishes.valuesOf(service, plan)[kind]),
      ),
    }));
    const lastGood = applied.findLast(({ flaw }) => flaw === undefined) ?? release;
    return { settings, release, lastGood, applied, isInterrupted, boards, rollout };
  }

  #tell(line: string): void {
    if (this.#observer.violation !== undefined && !line.startsWith("WRONG")) return;
    const timed = `${(this.#nowMs / 1_000).toFixed(0).padStart(5)} s  ${line}`;
    this.#lines.push(timed);
    this.#onLine(timed);
  }
}

/** A bad release that nobody undoes must be watched for longer: a pod counts as starting for ten minutes. */
function quietMsOf({ release, settings }: End): number {
  if (release.flaw === undefined || goesBack(settings)) return 20_000;
  return release.flaw === "unready" ? 11 * minuteMs : 2 * minuteMs;
}
