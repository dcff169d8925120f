/**
 * The services that the parts of a board provide to each other. A room or a capability's contract declares a service
 * once, and each part names the services that it needs and gives (`platform/board/board-part.ts`).
 */
import { assert } from "../assert.ts";
import { Feed, Latest } from "../feed.ts";

/** The consumer's side of a service. */
export interface Need<T> {
  readonly id: symbol;
  /** When the provider must start. `earlier`: before the consumer. `ifAnyEarlier`: the same, but it is optional. */
  readonly giver: "earlier" | "ifAnyEarlier" | "anyTime";
  read(services: BoardServices): T;
}

/** The provider's side of a service. */
export interface Offer<T> {
  readonly id: symbol;
  readonly give: (services: BoardServices, value: T) => void;
}

export interface PartService<T> extends Need<T>, Offer<T> {}

/** Holds the values that the parts of one board provide to each other, by service. */
export class BoardServices {
  /** Receives the errors that subscribers of a feed throw. */
  readonly onError: (error: unknown) => void;
  readonly #values = new Map<symbol, unknown[]>();

  constructor(onError: (error: unknown) => void) {
    this.onError = onError;
  }

  valuesOf<T>(id: symbol): T[] {
    if (!this.#values.has(id)) this.#values.set(id, []);
    return this.#values.get(id) as T[];
  }
}

/** A value that one part gives to the parts that start after it. */
export function defineService<T>(name: string): PartService<T> {
  const id = Symbol(name);
  return {
    id,
    giver: "earlier",
    read(services) {
      const [value] = services.valuesOf<T>(id);
      assert(value !== undefined, `a part has given the service "${name}"`);
      return value;
    },
    give(services, value) {
      assert(services.valuesOf<T>(id).push(value) === 1, `only one part gives the service "${name}"`);
    },
  };
}

/** A list to which any number of parts give one item each, in the order of their starts. */
export function defineServiceList<T>(name: string): Need<readonly T[]> & Offer<T> {
  const id = Symbol(name);
  return {
    id,
    giver: "ifAnyEarlier",
    read: (services) => services.valuesOf<T>(id),
    give: (services, item) => void services.valuesOf<T>(id).push(item),
  };
}

/** Marks a service as optional, because its capability may have been removed from the source. */
export function optional<T>({ id }: PartService<T>): Need<T | undefined> {
  return { id, giver: "ifAnyEarlier", read: (services) => services.valuesOf<T>(id)[0] };
}

/** A feed that exists before any part starts. Senders and subscribers both need it, and start in any order. */
export function defineFeed<T>(name: string): Need<Feed<T>> {
  return createdOnFirstRead(name, ({ onError }) => new Feed<T>(onError));
}

/** Like `defineFeed`, for a feed that keeps its last value. */
export function defineLatest<T>(name: string, first: T): Need<Latest<T>> {
  return createdOnFirstRead(name, ({ onError }) => new Latest(first, onError));
}

function createdOnFirstRead<T>(name: string, create: (services: BoardServices) => T): Need<T> {
  const id = Symbol(name);
  return {
    id,
    giver: "anyTime",
    read(services) {
      const values = services.valuesOf<T>(id);
      values[0] ??= create(services);
      return values[0];
    },
  };
}
