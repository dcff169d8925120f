/** The tests of every `ServiceTable`, for the fake and for the kernel's table. */
import { describe, expect, it } from "vitest";
import { type TableChange, TableMismatch } from "#network/element-table/ports.ts";
import type { ServiceTable } from "#network/services/ports.ts";
import { serviceFeatures } from "#network/services/service-features.ts";
import { fullTableShape } from "#network/services/table-shape.ts";

const shape = fullTableShape(
  { podCidr: "10.42.1.0/24", podCidrFleet: "10.42.0.0/16", serviceCidr: "10.43.0.0/16" },
  new Set(serviceFeatures),
  ["slot-0", "slot-1", "pick-2", "keep-2", "remember-10800"],
);
const mark = "0xb7000014";

/** One element of each map. */
const elements = new Map([
  ["addresses 10.43.0.20 . tcp . 80", mark],
  ["addresses 10.43.0.20 . sctp . 80", mark],
  ["ports udp . 30080", mark],
  ["outer-addresses 10.99.0.7 . tcp . 80", "0xb7800014"],
  ["outer-ports tcp . 30080", "0xb7800014"],
  [`pools ${mark}`, "goto keep-2"],
  ["pools 0xb7800014", "drop"],
  [`endpoint-0 ${mark}`, "10.42.1.7 . 8080"],
  [`endpoint-1 ${mark}`, "10.42.2.9 . 8080"],
  [`kept ${mark}`, "jump remember-10800"],
  ["selves 10.42.1.7 . 10.42.1.7", ""],
  ["guarded 10.99.0.7 . tcp . 80", ""],
  ["admitted 10.0.0.0/8 . 10.99.0.7 . tcp . 80", ""],
  ["admitted 192.0.2.1 . 10.99.0.7 . tcp . 80", ""],
]);
const nothing: TableChange = { shape: { maps: [], chains: [] }, removes: [], adds: new Map() };

/** `open` creates an unused table. */
export function serviceTableConformance(name: string, open: () => Promise<ServiceTable>): void {
  describe(name, () => {
    const filled = async (): Promise<ServiceTable> => {
      const table = await open();
      await table.apply({ shape, isAnew: true, removes: [], adds: elements });
      return table;
    };

    it("holds what was put in, in the same words", async () => {
      const table = await open();
      expect(await table.read()).toBeUndefined();
      await table.apply({ shape, isAnew: true, removes: [], adds: elements });
      expect(await table.read()).toEqual(elements);
    });

    it("changes an element's data in one step, and leaves the others", async () => {
      const table = await filled();
      const id = `endpoint-1 ${mark}`;
      await table.apply({ ...nothing, removes: [id], adds: new Map([[id, "10.42.3.3 . 8080"]]) });
      expect(await table.read()).toEqual(new Map(elements).set(id, "10.42.3.3 . 8080"));
    });

    it("keeps its elements when its shape is declared again, and loses them when it is made anew", async () => {
      const table = await filled();
      await table.apply({ ...nothing, shape });
      expect(await table.read()).toEqual(elements);
      await table.apply({ ...nothing, shape, isAnew: true });
      expect(await table.read()).toEqual(new Map());
    });

    it("takes its shape, chains and elements in one change, whether they are new or not", async () => {
      const table = await filled();
      const id = `endpoint-1 ${mark}`;
      const adds = new Map([[id, "10.42.2.9 . 8080"]]);
      await table.apply({ shape, removes: [id], adds });
      expect(await table.read()).toEqual(elements);
    });

    it.each<[string, Partial<TableChange>]>([
      ["an element that is missing is removed", { removes: ["ports tcp . 1"] }],
      ["an element exists with other data", { adds: new Map([["ports udp . 30080", "0xb7000001"]]) }],
      ["an element leads to no chain", { adds: new Map([["pools 0xb7000001", "goto pick-9"]]) }],
      [
        "a map has another type",
        { shape: { chains: [], maps: [{ name: "ports", kind: "map", type: "type mark : mark" }] } },
      ],
    ])("refuses a change whole where %s", async (_, change) => {
      const table = await filled();
      const adds = new Map([["ports tcp . 30081", mark], ...(change.adds ?? [])]);
      await expect(table.apply({ ...nothing, ...change, adds })).rejects.toThrow(TableMismatch);
      expect(await table.read()).toEqual(elements);
    });

    it("is removed, and removed again", async () => {
      const table = await filled();
      await table.remove();
      await table.remove();
      expect(await table.read()).toBeUndefined();
      await expect(table.apply({ ...nothing, adds: elements })).rejects.toThrow(TableMismatch);
    });
  });
}
