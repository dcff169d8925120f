/**
 * An element table in memory. It refuses what the kernel refuses, and applies a change completely or not at all.
 */
import { type Elements, type ElementTable, type TableChange, TableMismatch } from "#network/element-table/ports.ts";

interface Table {
  /** Types by name. */
  readonly maps: ReadonlyMap<string, string>;
  readonly chains: ReadonlySet<string>;
  readonly elements: Elements;
}

export class FakeElementTable implements ElementTable {
  #table: Table | undefined;
  readonly changes: TableChange[] = [];

  async read(): Promise<Elements | undefined> {
    return this.#table && new Map(this.#table.elements);
  }

  async apply(change: TableChange): Promise<void> {
    this.#table = changed(this.#table, change);
    this.changes.push(change);
  }

  async remove(): Promise<void> {
    this.#table = undefined;
  }
}

function changed(before: Table | undefined, { isAnew = false, shape, removes, adds }: TableChange): Table {
  if (before === undefined && !isAnew) throw new TableMismatch("no such table");
  const base = isAnew ? undefined : before;
  const maps = new Map(base?.maps);
  for (const { name, type } of shape.maps) {
    if ((maps.get(name) ?? type) !== type) throw new TableMismatch(`map ${name} exists with another type`);
    maps.set(name, type);
  }
  const names = new Set([...(base?.chains ?? []), ...shape.chains.map(({ name }) => name)]);
  const elements = new Map(base?.elements);
  for (const id of removes) if (!elements.delete(id)) throw new TableMismatch(`no such element: ${id}`);
  for (const [id, data] of adds) {
    if (!maps.has(id.split(" ")[0] ?? "")) throw new TableMismatch(`no such map: ${id}`);
    if ((elements.get(id) ?? data) !== data) throw new TableMismatch(`the element exists with other data: ${id}`);
    const chain = /^(?:goto|jump) (\S+)$/.exec(data)?.[1];
    if (chain !== undefined && !names.has(chain)) throw new TableMismatch(`no such chain: ${chain}`);
    elements.set(id, data);
  }
  return { maps, chains: names, elements };
}
