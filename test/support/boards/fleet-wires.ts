/** Voters with fleet parts and boards that follow them, in virtual time. Any message between them may be lost. */
import { FleetHolder } from "#agent/link/fleet-holder.ts";
import { FleetSession } from "#agent/link/fleet-session.ts";
import { type Audience, type BoardView, WantedTopics } from "#boards/fleet-part/board-view.ts";
import { FleetSender } from "#boards/fleet-part/fleet-sender.ts";
import { FleetStream } from "#boards/fleet-part/fleet-stream.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import type { FleetChange, FleetMessage, FleetQuestion } from "#protocol/fleet-part.ts";
import { TestSliceStore } from "#test/support/agent/test-board.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

interface WiredBoardOptions {
  readonly store?: TestSliceStore;
  readonly isMetered?: boolean;
}

/** What a board gets that wants these topics. */
export function viewWith(...topics: readonly string[]): BoardView {
  const wanted = new WantedTopics();
  wanted.set(new Set(topics), 0);
  return wanted.viewAt(0);
}

export class FleetWires {
  readonly clock = new VirtualClock();
  /** All messages from voters, including lost ones. */
  readonly sent: FleetMessage[] = [];
  readonly sizes: number[] = [];
  loses: (message: FleetMessage | FleetQuestion) => boolean = () => false;
  /** Returns the text that a board receives in place of the voter's. */
  damages: (text: string) => string = (text) => text;
  readonly #underWay: (() => void)[] = [];

  voter(epoch: string): WiredVoter {
    return new WiredVoter(this, epoch);
  }

  board(name: string, options: WiredBoardOptions = {}): WiredBoard {
    return new WiredBoard(this, name, options);
  }

  carry(message: FleetMessage | FleetQuestion, deliver: () => void): void {
    if (!this.loses(message)) this.#underWay.push(deliver);
  }

  /** Delivers all messages and the answers to them, and then lets `durationMs` pass. */
  async pass(durationMs = 20): Promise<void> {
    for (const passingMs of [durationMs, 0]) {
      this.clock.advance(passingMs);
      for (let quiet = 0; quiet < 3; quiet += 1) {
        await new Promise((resolve) => setImmediate(resolve));
        for (const deliver of this.#underWay.splice(0)) {
          deliver();
          quiet = 0;
        }
      }
    }
  }
}

export class WiredVoter {
  readonly stream: FleetStream;
  readonly sender: FleetSender;
  readonly boards = new Map<string, (payload: Uint8Array) => void>();
  /** Until then its state is old. */
  caughtUp: Promise<void> = Promise.resolve();
  /** The namespaces of its boards' pods. */
  readonly namespaces = new Set(["default"]);
  /** The topics that each board wants. */
  readonly topics = new Map<string, readonly string[]>();

  constructor(wires: FleetWires, epoch: string) {
    this.stream = new FleetStream(epoch);
    const send = (board: string, _kind: string, payload: Uint8Array) => {
      const message: FleetMessage = JSON.parse(new TextDecoder().decode(payload));
      wires.sent.push(message);
      wires.sizes.push(payload.length);
      const received = new TextEncoder().encode(wires.damages(new TextDecoder().decode(payload)));
      const receive = this.boards.get(board);
      wires.carry(message, () => {
        if (this.boards.get(board) === receive) receive?.(received);
      });
    };
    const caughtUp = () => this.caughtUp;
    const namespacesOn = () => this.namespaces;
    const topicsOf = (board: string) => new Set(this.topics.get(board));
    const { stream } = this;
    this.sender = new FleetSender({ links: { send }, stream, caughtUp, namespacesOn, topicsOf, clock: wires.clock });
  }

  put(...objects: readonly SliceObject[]): void {
    for (const object of objects) this.putFor(undefined, object);
  }

  putFor(audience: Audience, object: SliceObject): void {
    if (this.stream.set(sliceKey(object), object, audience)) this.sender.scheduleFlush();
  }

  setTopics(board: string, topics: readonly string[]): void {
    this.topics.set(board, topics);
    this.sender.podsChanged(board);
  }

  remove(key: string): void {
    if (this.stream.set(key, undefined)) this.sender.scheduleFlush();
  }
}

export class WiredBoard {
  readonly store: TestSliceStore;
  /** Versions by `sliceKey`, as they reach the rest of the agent. */
  readonly held = new Map<string, string>();
  readonly objects = new Map<string, SliceObject>();
  readonly #name: string;
  readonly #holder: FleetHolder;
  readonly #session: FleetSession;
  #voter: WiredVoter | undefined;
  #receive: (payload: Uint8Array) => void = () => {};
  #tellConnection: (connected: boolean) => void = () => {};

  constructor(wires: FleetWires, name: string, options: WiredBoardOptions) {
    const { store = new TestSliceStore(), isMetered = false } = options;
    this.#name = name;
    this.store = store;
    this.#holder = new FleetHolder(store, isMetered);
    const link = {
      send: async (_kind: string, payload: Uint8Array) => {
        const question: FleetQuestion = JSON.parse(new TextDecoder().decode(payload));
        const voter = this.#voter;
        wires.carry(question, () => {
          if (this.#voter === voter) voter?.sender.answer(name, question);
        });
      },
      onMessage: (handler: (kind: "fleet", payload: Uint8Array) => void) => {
        this.#receive = (payload) => handler("fleet", payload);
      },
      onConnection: (handler: (connected: boolean) => void) => {
        this.#tellConnection = handler;
      },
    };
    this.#session = new FleetSession({
      link,
      holder: this.#holder,
      clock: wires.clock,
      random: seededRandom(1),
      log: silentLogger,
      onChange: (change) => this.#change(change),
    });
  }

  #change({ upserts, removes }: FleetChange): void {
    for (const key of removes) {
      this.held.delete(key);
      this.objects.delete(key);
    }
    for (const object of upserts) {
      this.held.set(sliceKey(object), object.metadata.resourceVersion);
      this.objects.set(sliceKey(object), object);
    }
  }

  async load(): Promise<void> {
    this.#change(await this.#holder.load());
  }

  connect(voter: WiredVoter): void {
    this.disconnect();
    this.#voter = voter;
    voter.boards.set(this.#name, (payload) => this.#receive(payload));
    this.#tellConnection(true);
    voter.sender.startSession(this.#name, this.#session.stateForHello());
  }

  disconnect(): void {
    this.#voter?.boards.delete(this.#name);
    this.#voter?.sender.endSession(this.#name);
    this.#voter = undefined;
    this.#tellConnection(false);
  }
}

/** The view of a board that can use every entry. */
export const wholeView: BoardView = { id: "*", has: () => true };
