/**
 * The exchange with a board whose release is too old for today's slices (docs/design/migrations.md). The board keeps its slice
 * and its pods, and gets only what its upgrade needs. Boards of every release rely on these messages, so they never change, and
 * their schemas here are separate from those of the link.
 */
import { z } from "zod";
import { isKubeletBefore } from "#api/release-version.ts";
import { contentVersion } from "#lib/content-version.ts";
import { type BoardLinks, type SliceObject, sliceKey, type UpKind } from "#protocol/board-link.ts";
import type { ReportReceiver } from "./reports/report-receiver.ts";

const helloSchema = z.object({ session: z.string().max(64), digest: z.string().max(64), version: z.string() });
const reportSchema = z.object({ session: z.string(), sequence: z.int(), items: z.array(z.unknown()) });
const nodeItemSchema = z.object({
  type: z.literal("node"),
  node: z.object({
    apiVersion: z.string(),
    kind: z.string(),
    metadata: z.object({
      name: z.string(),
      annotations: z.object({ "bramble.io/upgrade": z.string().optional() }).optional(),
    }),
    status: z.object({ nodeInfo: z.looseObject({}).optional() }),
  }),
  firstLabels: z.record(z.string(), z.string()).optional(),
});

export interface ReturningBoardsOptions {
  /** The oldest release that gets slices. */
  readonly previousVersion: string;
  readonly links: Pick<BoardLinks, "send">;
  readonly reports: Pick<ReportReceiver, "startSession" | "receive">;
  /** Resolves once this voter has the fleet's latest state, so that it passes on no order that was withdrawn. */
  readonly refresh: () => Promise<void>;
  /** The orders, the keys, and the release's file with its holders. */
  readonly objectsFor: (board: string) => readonly SliceObject[];
  readonly trustedNowMs?: (() => number | undefined) | undefined;
}

interface Session {
  readonly id: string;
  readonly digest: string;
  /** A session carries one change. No voter knows the resulting digest, so the board then begins a new session. */
  state: "new" | "confirmed" | "changed";
  /** Identifies the objects that the board has. */
  held: string | undefined;
  /** Identifies the objects of the last change on this connection. */
  sent: string | undefined;
  /** Whether that change has been sent twice. */
  isRepeated: boolean;
}

export class ReturningBoards {
  readonly #options: ReturningBoardsOptions;
  readonly #sessions = new Map<string, Session>();

  constructor(options: ReturningBoardsOptions) {
    this.#options = options;
  }

  /** Handles a message if its board is too old, and returns whether it is. Throws if the message is invalid. */
  receive(board: string, kind: UpKind, body: unknown): boolean {
    if (kind === "hello") return this.#startSession(board, helloSchema.parse(body));
    if (!this.#sessions.has(board)) return false;
    if (kind !== "report") return true;
    // Only the board's version and its answers to the orders are taken. All else is acknowledged and dropped.
    const { items, ...place } = reportSchema.parse(body);
    const nodes = items.flatMap((item) => nodeItemSchema.safeParse(item).data ?? []);
    this.#options.reports.receive(board, { ...place, items: nodes });
    return true;
  }

  /** Sends each board the objects for its upgrade, if they have changed. */
  update(): void {
    for (const [board, session] of this.#sessions) {
      if (session.state !== "confirmed") continue;
      const upserts = this.#options.objectsFor(board);
      const version = contentVersion(upserts.map(({ metadata }) => [metadata.name, metadata.resourceVersion]));
      if (version === session.held) continue;
      session.state = "changed";
      session.isRepeated = version === session.sent;
      session.sent = version;
      // The board may still have orders from before its absence.
      const keys = upserts.map(sliceKey);
      const removes = ["Upgrade /fleet", "Upgrade /check", `Reboot /${board}`].filter((key) => !keys.includes(key));
      this.#send(board, { type: "change", session: session.id, sequence: 1, digest: "unknown", upserts, removes });
    }
  }

  endSession(board: string): void {
    this.#sessions.delete(board);
  }

  #startSession(board: string, { session: id, digest, version }: z.infer<typeof helloSchema>): boolean {
    const { previousVersion, reports, refresh, trustedNowMs } = this.#options;
    const before = this.#sessions.get(board);
    this.endSession(board);
    if (!isKubeletBefore(version, previousVersion)) return false;
    // With an unchanged digest, the board has either missed the change or had its objects already. A repetition decides.
    const mayHaveMissed = before?.state === "changed" && before.digest === digest && !before.isRepeated;
    const sent = before?.sent;
    const held = before?.state === "changed" ? sent : before?.held;
    const session: Session = {
      id,
      digest,
      state: "new",
      sent,
      held: mayHaveMissed ? undefined : held,
      isRepeated: false,
    };
    this.#sessions.set(board, session);
    reports.startSession(board, id);
    refresh().then(
      () => {
        if (this.#sessions.get(board) !== session) return;
        const nowMs = trustedNowMs?.();
        // Its own digest tells the board that its slice is current.
        this.#send(board, { type: "current", session: id, sequence: 0, digest, timeMs: nowMs && Math.floor(nowMs) });
        session.state = "confirmed";
        this.update();
      },
      // Without a leader there is no answer, and the board asks again.
      () => {},
    );
    return true;
  }

  #send(board: string, message: object): void {
    this.#options.links.send(board, "slice", new TextEncoder().encode(JSON.stringify(message)));
  }
}
