/** A part is one component of a board's process. It receives the board's context, and only the services it declares. */

import type { BoardContext } from "#agent/board-context.ts";
import type { LinkWay } from "#api/link-way.ts";
import { type Part, type PartContext, PartLoop } from "#lib/parts/part-loop.ts";
import type { BoardServices, Need, Offer } from "#lib/parts/part-service.ts";
import type { AgentLink } from "#protocol/board-link.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { HomeTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { Board } from "./board.ts";

export interface HomeVoter {
  readonly node: string;
  /** The IP address to which the board has connected. It may be that of a router. Through a proxy, it may be a name. */
  readonly address: string;
  readonly way: LinkWay;
}

export interface HomeLink extends AgentLink, HomeStreamCarrier, HomeTelemetryCarrier {
  /** Undefined without a connection, and with a shared broker. */
  readonly home?: HomeVoter | undefined;
  /** Makes the link try these ways, in place of the addresses of `setVoters`. Absent with a shared broker. */
  setWays?(ways: readonly LinkWay[] | undefined): void;
  /** Sets the ids of the voters that no further connection may lead to, at any address. */
  refuseVoters(ids: readonly string[]): void;
  close(): void;
}

/** The context that all parts share. */
export interface SharedContext extends BoardContext<HomeLink> {
  readonly board: Board;
  /** Whether the board is a voter without a known leader. */
  readonly lacksLeader: () => boolean;
}

export interface BoardPartContext<Services = unknown> extends SharedContext {
  /** The services that the part needs, under the names that it gave them. */
  readonly services: Services;
}

/** The context of a part whose `needs` have this type. */
export type ContextFor<Needs> = BoardPartContext<{
  readonly [Name in keyof Needs]: Needs[Name] extends Need<infer T> ? T : never;
}>;

/** A started part. Stopping it leaves its effects on the system in place, so that pods keep running. */
export interface RunningPart {
  stop(): Promise<void> | void;
}

/** A running part, with a property for each service that it gives. */
type Started<Gives> = RunningPart & {
  readonly [Name in keyof Gives]: Gives[Name] extends Offer<infer T> ? T : never;
};

interface PartDefinition<Needs, Gives> {
  readonly name: string;
  readonly needs?: Needs;
  readonly gives?: Gives;
  /** The parts that provide these services must start after this one, so that it misses none of their messages. */
  readonly startsBefore?: readonly Offer<never>[];
  /** The parts after this one start without a pause, so that the board's first report has what they add. */
  readonly opensLink?: boolean;
  readonly start: (context: ContextFor<NoInfer<Needs>>) => Started<NoInfer<Gives>> | Promise<Started<NoInfer<Gives>>>;
}

export interface BoardPart {
  readonly name: string;
  readonly needs: readonly Need<unknown>[];
  readonly gives: readonly Offer<never>[];
  readonly startsBefore: readonly Offer<never>[];
  readonly opensLink: boolean;
  start(context: SharedContext, services: BoardServices): Promise<RunningPart>;
}

export function definePart<
  Needs extends Record<string, Need<unknown>> = Record<never, never>,
  Gives extends Record<string, Offer<never>> = Record<never, never>,
>(definition: PartDefinition<Needs, Gives>): BoardPart {
  const needs = Object.entries<Need<unknown>>(definition.needs ?? {});
  const gives = Object.entries<Offer<never>>(definition.gives ?? {});
  return {
    name: definition.name,
    needs: needs.map(([, need]) => need),
    gives: gives.map(([, offer]) => offer),
    startsBefore: definition.startsBefore ?? [],
    opensLink: definition.opensLink ?? false,
    async start(context, services) {
      const needed = Object.fromEntries(needs.map(([name, need]) => [name, need.read(services)]));
      const running = await definition.start({ ...context, services: needed } as ContextFor<Needs>);
      for (const [name, offer] of gives) offer.give(services, running[name] as never);
      return running;
    },
  };
}

export function startLoop(part: Part, context: PartContext): PartLoop {
  const loop = new PartLoop(part, context);
  loop.wake();
  return loop;
}

/** Combines several running parts into one, which stops them in reverse order. */
export function combineParts(...parts: readonly RunningPart[]): RunningPart {
  return {
    async stop() {
      for (const part of parts.toReversed()) await part.stop();
    },
  };
}
