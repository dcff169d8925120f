/**
 * The judge of a rehearsal. It knows what applications wrote and found, what users agreed to, what the fleet stated about its
 * copies, and which disks were destroyed. It knows nothing of plans, markers or directories.
 *
 * Every flushed write can still be had, unless the user agreed to that loss, it is within the stated age of a copy or backup
 * whose board died, or its time in the trash is over. No pod starts on data that is empty, older, damaged, another claim's or
 * from two moments, without a report. No claim has two writers, and no archive is torn. Advice works as it is typed, and leads
 * to older data only where the newest is destroyed, out of reach, or in another history.
 */
import { type Archive, contentOf, type Observation, type Start } from "./stage.ts";

export type Harm =
  | "lost"
  | "empty"
  | "older"
  | "damaged"
  | "foreign"
  | "two moments"
  | "two writers"
  | "migrated"
  | "torn"
  | "stopped"
  | "advice";

export class Violation extends Error {
  override readonly name = "Violation";
  readonly harm: Harm;

  constructor(harm: Harm, message: string) {
    super(message);
    this.harm = harm;
  }
}

/** A row of `bramble volume status`. */
export interface Statement {
  readonly namespace: string;
  readonly claim: string;
  readonly board: string | undefined;
  /** Copies and backups: each has everything that was written before `untilMs`. */
  readonly spares: readonly { readonly place: string; readonly untilMs: number }[];
}

/** The user was told that the application goes on with other data than its newest. */
export interface Consent {
  readonly namespace: string;
  readonly claims: readonly string[];
  /** What was written before is still expected. */
  readonly sinceMs: number;
  /** The board that has the newest data, and may go on writing until it hears of this. */
  readonly board: string | undefined;
  /** The user has chosen other content for single claims. Their present data may go to the trash. */
  readonly replaces: boolean;
  /** The other content is that of all claims at one moment. */
  readonly isOfOneMoment?: boolean;
  /** The contents of the files that the other content is known to have. */
  readonly keeps?: readonly string[];
  readonly acceptsDamage: boolean;
  /** Set if the user has only typed the fleet's advice: the boards that were out of reach then. */
  readonly advisedWithout?: readonly string[];
}

interface Instance {
  readonly namespace: string;
  readonly board: string;
  /** A service may have its database on another board. */
  readonly boardOf: (claim: string) => string;
  readonly number: number;
  readonly wasCutOff: boolean;
  /** What it has found and written. */
  readonly view: Set<Write>;
}

export interface Write {
  readonly namespace: string;
  readonly claim: string;
  readonly file: string;
  readonly atMs: number;
  readonly number: number;
  readonly by: Instance;
  readonly board: string;
  /** No single moment has this write without these. */
  readonly after: readonly Write[];
  /** `current`: the application must find it. `left`: it has gone on without. `hidden`: of an earlier claim of that name. */
  standing: "current" | "left" | "hidden";
  /** The boards of which one has the original. */
  homes: Set<string>;
  /** Set once the original is destroyed: the copies and backups that were said to have it. */
  spares: Set<string> | undefined;
  /** When the user let it go to the trash. */
  givenUpMs: number | undefined;
  isExcused: boolean;
  /** Its claim has had two histories since, so that no data has all writes. */
  isForked: boolean;
}

export interface Circumstances {
  /** The user has allowed promotions in advance, and the fleet has reported one since the last start. */
  readonly wasPromoted: boolean;
}

export class Oracle {
  readonly #writes = new Map<string, Write>();
  readonly #instances = new Map<string, Instance>();
  readonly #consents: (Consent & { readonly from: number; to: number; isUsed: boolean })[] = [];
  /** Copies that an accident has harmed, with the time up to which their statements do not count. */
  readonly #harmed = new Map<string, number>();
  readonly #recovered = new Set<Write>();
  /** The boards whose cards were replaced by older clones. */
  readonly #turnedBack = new Set<string>();
  /** The starts on older data, by namespace, of which the fleet has yet to tell. */
  readonly #untold = new Map<string, { readonly board: string; readonly text: string }>();
  #count = 0;
  #recoveryBegin = Infinity;

  /** Throws `Violation`. */
  observe(observation: Observation, circumstances: Circumstances): void {
    if (observation.type === "write") this.#written(observation);
    else if (observation.type === "overlap") {
      const { namespace, claim, board } = observation;
      throw new Violation(
        "two writers",
        `${namespace} starts a writer of ${claim} on ${board}, while another one uses the same data.`,
      );
    } else if (observation.isReader) for (const write of this.#intact(observation)) this.#recovered.add(write);
    else this.#started(observation, circumstances);
  }

  /** Returns a function to call when what happened during the command has been observed. */
  consent(consent: Consent): () => void {
    const entry = { ...consent, from: this.#count, to: Number.POSITIVE_INFINITY, isUsed: false };
    this.#consents.push(entry);
    this.told(consent.namespace);
    return () => {
      entry.to = this.#count;
    };
  }

  /** Returns a function that judges the archive, and throws `Violation`. */
  beginArchive(namespace: string, claim: string, circumstances: Circumstances): (archive: Archive) => void {
    const before = this.#of(namespace, [claim]).filter(({ standing }) => standing === "current");
    return ({ files, hasChanged }) => {
      const fail = (text: string) => new Violation("torn", `The archive of ${namespace}/${claim} ${text}.`);
      if (hasChanged) throw fail("was read while the application wrote");
      const isExpected = (write: Write) => !write.isExcused && !this.#mayLack(write, "", circumstances);
      const lacking = before.filter((write) => !(write.file in files) && isExpected(write));
      if (lacking.length > 0) throw fail(`is incomplete: ${namesOf(lacking)} missing`);
    };
  }

  /** The user deletes or replaces these claims. `isRetained`: their volumes stay. */
  givenUp(namespace: string, claims: readonly string[], nowMs: number, isRetained = false): void {
    this.told(namespace);
    for (const write of this.#of(namespace, claims))
      if (write.standing === "current" && !isRetained) write.givenUpMs ??= nowMs;
  }

  /** The user deletes the claims with data that was put aside, too. */
  leftGivenUp(namespace: string, nowMs: number): void {
    for (const write of this.#of(namespace)) if (write.standing !== "current") write.givenUpMs ??= nowMs;
  }

  /** New claims of the old names begin empty. */
  createdAnew(namespace: string): void {
    for (const write of this.#of(namespace)) write.standing = "hidden";
  }

  /** Call `destroyed` first. A pod may start on such a card without a link, if the fleet tells of that later. */
  turnedBack(board: string): void {
    this.#turnedBack.add(board);
    // No other board has heard of these, so nobody can miss them.
    for (const write of this.#writes.values())
      if (write.board === board && write.by.wasCutOff && write.spares?.size === 0) write.standing = "left";
  }

  /** The namespace's claims may have two histories from now on. */
  forked(namespace: string): void {
    for (const write of this.#of(namespace)) write.isForked = true;
  }

  /** The fleet has reported that a claim of the namespace is behind. */
  told(namespace: string): void {
    this.#untold.delete(namespace);
  }

  /** Throws `Violation`. Call it when all boards have been connected for a while. */
  requireTold(): void {
    for (const { text } of this.#untold.values()) throw new Violation("older", text);
  }

  trashEmptied(): void {
    for (const write of this.#writes.values()) if (write.givenUpMs !== undefined) write.isExcused = true;
  }

  /** A claim may have changed its board without a pod that tells. */
  stated(statements: readonly Statement[]): void {
    for (const { namespace, claim, board } of statements) {
      if (board === undefined) continue;
      for (const write of this.#of(namespace, [claim])) if (write.standing === "current") write.homes.add(board);
    }
  }

  /** An accident destroys what the board has of these claims. `statements` are from just before. */
  destroyed(
    board: string,
    namespace: string,
    claims: readonly string[],
    statements: readonly Statement[],
    nowMs: number,
  ): void {
    this.stated(statements);
    if (claims.length > 0 && this.#untold.get(namespace)?.board === board) this.told(namespace);
    this.copyHarmed(board, namespace, claims, nowMs);
    for (const write of this.#of(namespace, claims)) {
      if (write.spares !== undefined || !write.homes.has(board)) continue;
      const stated = statements.find((one) => one.namespace === namespace && one.claim === write.claim);
      const spares = (write.standing === "current" ? (stated?.spares ?? []) : []).filter(
        ({ place, untilMs }) =>
          write.atMs < untilMs && untilMs > (this.#harmed.get(`${place} ${namespace} ${write.claim}`) ?? -1),
      );
      write.spares = new Set(spares.map(({ place }) => place));
      write.isExcused ||= spares.length === 0;
    }
  }

  /** `untilMs` is infinite for damage that a later pass need not notice. */
  copyHarmed(board: string, namespace: string, claims: readonly string[], untilMs: number): void {
    for (const key of claims.map((claim) => `${board} ${namespace} ${claim}`))
      this.#harmed.set(key, Math.max(untilMs, this.#harmed.get(key) ?? 0));
    for (const write of this.#of(namespace, claims))
      if (write.spares?.delete(board) === true && write.spares.size === 0) write.isExcused = true;
  }

  /** From now on, what new pods find and write counts as recovered. */
  beginRecovery(): void {
    this.#recovered.clear();
    this.#recoveryBegin = this.#count;
  }

  /** The writes that the user has a right to, and has not got back. Those given up before `trashSinceMs` have expired. */
  owed(trashSinceMs: number): readonly Write[] {
    return [...this.#writes.values()].filter(
      (write) => !write.isExcused && !this.#recovered.has(write) && (write.givenUpMs ?? Infinity) > trashSinceMs,
    );
  }

  #written({ instance, claim, file, atMs }: Extract<Observation, { type: "write" }>): void {
    const by = this.#instances.get(instance);
    if (by === undefined) throw new Error(`the instance ${instance} writes before its start`);
    const { namespace, view } = by;
    const board = by.boardOf(claim);
    const previous = [...view].findLast((write) => write.claim === claim && write.by === by);
    const latest = [...this.#instances.values()].findLast((one) => one.namespace === namespace && !one.wasCutOff);
    const write: Write = {
      namespace,
      claim,
      file,
      atMs,
      number: this.#count++,
      by,
      board,
      after: [...view],
      // A pod that the fleet has given up writes to data whose fate is decided.
      standing: previous?.standing ?? (latest === undefined || latest.boardOf(claim) === board ? "current" : "left"),
      homes: new Set([board]),
      spares: undefined,
      givenUpMs: previous?.givenUpMs,
      isExcused: false,
      isForked: previous?.isForked ?? [...view].some(({ isForked }) => isForked),
    };
    this.#writes.set(contentOf(namespace, claim, file), write);
    view.add(write);
    if (by.number >= this.#recoveryBegin) this.#recovered.add(write);
  }

  #started(start: Start, circumstances: Circumstances): void {
    const { namespace, board } = start;
    const view = new Set(this.#intact(start));
    const earlier = [...this.#instances.values()].findLast((one) => one.namespace === namespace && one.board === board);
    const boardOf = (claim: string) => start.boards?.[claim] ?? board;
    const instance = { namespace, board, boardOf, view, number: this.#count++, wasCutOff: start.isCutOff };
    this.#instances.set(start.instance, instance);
    const fresh = this.#consents.filter((consent) => consent.namespace === namespace && !consent.isUsed);
    const fail = (harm: Harm, text: string) => new Violation(harm, `${namespace} starts on ${board} ${text}`);
    const isReplaced = fresh.some(({ replaces }) => replaces);

    const foreign =
      this.#foreign(start) ?? (isReplaced ? undefined : [...view].find((one) => one.standing === "hidden"));
    if (foreign !== undefined && !start.isCutOff)
      throw fail("foreign", `with data of another claim: ${typeof foreign === "string" ? foreign : nameOf(foreign)}.`);
    const gaps = [...new Set([...view].flatMap(({ after }) => after))].filter((write) => !view.has(write));
    const holes = gaps.filter((gap) => [...view].some((one) => one.claim === gap.claim && one.after.includes(gap)));
    const broken = [...this.#named(start).filter((write) => !view.has(write)), ...holes];
    if (broken.length > 0 && !this.#consents.some((one) => one.namespace === namespace && one.acceptsDamage))
      throw fail("damaged", `with damaged data: ${namesOf(broken)} missing or changed, and nobody was told.`);

    const expected = start.isCutOff && earlier !== undefined ? [...earlier.view] : this.#of(namespace);
    const lacking = expected.filter((write) => write.standing === "current" && !view.has(write));
    const unexplained = lacking.filter(
      (write) => !broken.includes(write) && !this.#mayLack(write, boardOf(write.claim), circumstances),
    );
    const [first] = unexplained;
    if (first !== undefined) {
      const isEmpty = ![...view].some(({ claim }) => claim === first.claim);
      const text = `with ${isEmpty ? "an empty volume" : "older data"}: ${namesOf(unexplained)} missing, and nobody was told.`;
      const violation = fail(isEmpty ? "empty" : "older", text);
      if (!start.isCutOff || !this.#turnedBack.has(board)) throw violation;
      this.#untold.set(namespace, { board, text: violation.message });
      this.forked(namespace);
      return;
    }
    // The copies of two boards are never from one moment, and a promotion concerns only one of them.
    const mustFit = (gap: Write) =>
      fresh.some(({ isOfOneMoment }) => isOfOneMoment) ||
      [...view].some((one) => one.board === gap.board && one.after.includes(gap));
    const torn = gaps.filter((gap) => !broken.includes(gap) && gap.standing === "current" && mustFit(gap));
    if (torn.length > 0 && !fresh.some(({ replaces, isOfOneMoment }) => replaces && !isOfOneMoment))
      throw fail("two moments", `with claims from two moments: ${namesOf(torn)} missing, but later writes are there.`);

    if (start.isCutOff) return;
    // A pod may start just before the command replaces its data.
    const changed = [...lacking, ...[...view].filter(({ standing }) => standing !== "current")];
    for (const consent of fresh)
      consent.isUsed = !consent.replaces || changed.some(({ claim }) => consent.claims.includes(claim));
    for (const write of lacking) {
      write.standing = "left";
      // The original is gone, and the user has chosen to go on without what a copy may have of it.
      write.isExcused ||= write.spares !== undefined;
    }
    for (const write of view) this.#found(write, boardOf(write.claim));
  }

  #found(write: Write, board: string): void {
    this.#recovered.add(write);
    write.standing = "current";
    write.homes = new Set([board]);
    write.spares = undefined;
    write.givenUpMs = undefined;
    write.isExcused = false;
  }

  #mayLack(write: Write, board: string, { wasPromoted }: Circumstances): boolean {
    const { namespace, claim, atMs, number, by } = write;
    const isAgreed = this.#consents.some((consent) => {
      if (consent.namespace !== namespace || !consent.claims.includes(claim) || atMs < consent.sinceMs) return false;
      if (consent.keeps?.includes(contentOf(namespace, claim, write.file)) === true) return false;
      if (consent.advisedWithout !== undefined && !isBeyondAdvice(write, consent.advisedWithout)) return false;
      const isOnAgreedBoard = [write.board, ...consent.claims.map(by.boardOf)].includes(consent.board ?? "");
      return number < consent.from || (isOnAgreedBoard && (by.number < consent.to || by.wasCutOff));
    });
    return isAgreed || (wasPromoted && write.spares?.has(board) !== true);
  }

  #of(namespace: string, claims?: readonly string[]): readonly Write[] {
    return [...this.#writes.values()].filter(
      (write) => write.namespace === namespace && claims?.includes(write.claim) !== false,
    );
  }

  #intact({ found }: Start): readonly Write[] {
    return Object.values(found).flatMap((files) =>
      Object.entries(files).flatMap(([file, content]) => {
        const write = this.#writes.get(content);
        return write?.file === file ? [write] : [];
      }),
    );
  }

  /** By the names of files. A file that is unknown was never flushed, and may hold anything. */
  #named({ namespace, found }: Start): readonly Write[] {
    return Object.entries(found).flatMap(([claim, files]) =>
      Object.keys(files).flatMap((file) => this.#writes.get(contentOf(namespace, claim, file)) ?? []),
    );
  }

  #foreign({ namespace, found }: Start): string | undefined {
    return Object.entries(found)
      .flatMap(([claim, files]) => Object.values(files).filter((text) => !text.startsWith(`${namespace}/${claim}/`)))
      .find((text) => this.#writes.has(text));
  }
}

/** Whether even the best advice may have to go on without the write. */
function isBeyondAdvice({ spares, homes, isForked, givenUpMs }: Write, away: readonly string[]): boolean {
  const places = spares ?? homes;
  const isOutOfReach = places.size === 0 || away.some((board) => places.has(board));
  return isOutOfReach || isForked || givenUpMs !== undefined;
}

function nameOf({ claim, file }: Write): string {
  return `${claim}/${file}`;
}

/** `db/w1 is`, `db/w1, db/w2 are`. */
export function namesOf(writes: readonly Write[]): string {
  const names = [...new Set(writes.map(nameOf))];
  return `${names.join(", ")} ${names.length === 1 ? "is" : "are"}`;
}
