/** The application that writes to the claims of `SiteVolumes`, judged by the oracle of the rehearsal. */
import type { Clock } from "#lib/clock.ts";
import { namesOf, Oracle } from "../rehearsal/oracle.ts";
import { contentOf, type Found } from "../rehearsal/stage.ts";
import type { SimulatedBoard } from "./simulated-board.ts";
import { directoryOf, type SiteVolumes } from "./site-volume.ts";

const namespace = "default";

export class SiteWrites {
  readonly #oracle = new Oracle();
  readonly #volumes: SiteVolumes;
  readonly #clock: Clock;
  readonly #claims: readonly string[];
  /** The running instance of the application on each board. */
  readonly #instances = new Map<string, string>();
  /** For each `board claim` with a copy: the time up to which the board has last stated that it has everything. */
  readonly #statedMs = new Map<string, number>();
  /** The oldest stated time among the copies that were promoted since the application last changed its board. */
  #promotedMs = Number.POSITIVE_INFINITY;
  #lastBoard: string | undefined;
  #lastId = 0;

  constructor(volumes: SiteVolumes, clock: Clock) {
    this.#volumes = volumes;
    this.#clock = clock;
    this.#claims = volumes.claims.map(({ name }) => name);
  }

  /**
   * Call this every second with the boards that run the pod. Throws if one starts on data that lacks more than the
   * stated age of a promoted copy, or is from two moments. `taker` has taken the pod over under the newest order.
   */
  observe(runners: readonly string[], taker?: string): void {
    for (const board of this.#volumes.boards) {
      for (const claim of this.#claims) this.#noteCopy(board, claim);
      if (!runners.includes(board.name)) this.#instances.delete(board.name);
      else if (!this.#instances.has(board.name)) this.#start(board, taker);
    }
  }

  /** Lets each running instance write to the claim. The oracle is slow beyond some hundred writes. */
  write(claim: string): void {
    for (const [name, instance] of this.#instances) {
      const { directories } = this.#volumes.board(name);
      const { writes = [] } = directories.get(directoryOf(claim)) ?? {};
      const id = ++this.#lastId;
      directories.set(directoryOf(claim), { writes: [...writes, id], time: 0 });
      const atMs = this.#clock.monotonicMs();
      this.#oracle.observe({ type: "write", instance, claim, file: `${id}`, atMs }, { wasPromoted: false });
    }
  }

  /** Call this once the fleet is at rest. Throws unless each write is in a volume, or in a claim of data put aside. */
  requireAllWrites(): void {
    const { boards, sources, asides } = this.#volumes;
    this.#oracle.beginRecovery();
    for (const { name, directories } of boards) {
      for (const [index, claim] of this.#claims.entries()) {
        const isClaimed = (path: string) =>
          path === directoryOf(claim) ? name === sources[index] : asides.has(`${name} ${path}`);
        const writes = [...directories].flatMap(([path, content]) => (isClaimed(path) ? content.writes : []));
        const reader = { instance: "reader", namespace, board: name, isReader: true, isCutOff: false };
        const found = { [claim]: toFiles(claim, writes) };
        this.#oracle.observe({ type: "start", ...reader, found }, { wasPromoted: false });
      }
    }
    const owed = this.#oracle.owed(0);
    if (owed.length > 0) throw new Error(`${namesOf(owed)} in no claim`);
  }

  #noteCopy({ name, copies, directories }: SimulatedBoard, claim: string): void {
    const key = `${name} ${claim}`;
    const { ageMs } = copies?.ages.find(({ volume }) => volume === claim) ?? {};
    if (ageMs !== undefined) this.#statedMs.set(key, this.#clock.monotonicMs() - ageMs);
    const hasCopy = directories.has(`/volumes/.copy-${claim}`);
    // A board that has restarted with a wrong clock states no age, and so promises nothing.
    if (hasCopy && !this.#statedMs.has(key)) this.#statedMs.set(key, 0);
    const statedMs = this.#statedMs.get(key);
    if (statedMs === undefined || hasCopy) return;
    if (directories.has(directoryOf(claim))) this.#promotedMs = Math.min(this.#promotedMs, statedMs);
    this.#statedMs.delete(key);
  }

  #start({ name, directories }: SimulatedBoard, taker: string | undefined): void {
    const instance = `instance ${++this.#lastId}`;
    this.#instances.set(name, instance);
    // The application's first start creates its directories.
    if (this.#lastBoard === undefined)
      for (const claim of this.#claims) directories.set(directoryOf(claim), { writes: [], time: 0 });
    const readFiles = (claim: string) => toFiles(claim, directories.get(directoryOf(claim))?.writes ?? []);
    const found = Object.fromEntries(this.#claims.map((claim) => [claim, readFiles(claim)]));
    const newest = this.#findNewestBoard();
    // If the source has taken the pod back, a standby that promotes its copy follows an outdated order.
    const isCutOff = name !== (taker === this.#volumes.sources[0] ? taker : newest);
    const hasMoved = name === newest && name !== this.#lastBoard;
    const endConsents = hasMoved ? this.#acceptLossOfPromotions(name) : [];
    const start = { type: "start", instance, namespace, board: name, isReader: false, isCutOff, found } as const;
    this.#oracle.observe(start, { wasPromoted: false });
    for (const endConsent of endConsents) endConsent();
    if (!isCutOff) this.#lastBoard = name;
  }

  /** The claim's `promote-after` accepts the loss of the writes that are newer than the promoted copy. */
  #acceptLossOfPromotions(to: string): readonly (() => void)[] {
    const consent = {
      namespace,
      claims: this.#claims,
      sinceMs: this.#promotedMs,
      replaces: false,
      acceptsDamage: false,
    };
    this.#promotedMs = Number.POSITIVE_INFINITY;
    const others = this.#volumes.boards.filter(({ name }) => name !== to);
    return others.map(({ name }) => this.#oracle.consent({ ...consent, board: name }));
  }

  /** Finds the board with whose data the fleet will go on: a standby that has promoted its copy, or else the source. */
  #findNewestBoard(): string | undefined {
    const { name = "", plan } = this.#volumes.claims[0] ?? {};
    const standby = plan?.standby?.board;
    const promoted = standby === undefined ? undefined : this.#volumes.board(standby).records.get(name)?.promoted;
    return plan !== undefined && promoted?.epoch === plan.epoch + 1 ? standby : this.#volumes.sources[0];
  }
}

function toFiles(claim: string, writes: readonly number[]): Found[string] {
  return Object.fromEntries(writes.map((id) => [`${id}`, contentOf(namespace, claim, `${id}`)]));
}
