/** Renders one transaction on a table as input for `nft -f`. */
import type { TableChange } from "./ports.ts";

/** Renders a table change as an nft script. `table` is the family and name, such as `ip bramble-services`. */
export function renderChange(
  table: string,
  { isAnew = false, shape: { maps, chains }, removes, adds }: TableChange,
): string {
  const lines = [
    // The first line makes `delete` succeed if there is no table yet.
    ...(isAnew ? [`add table ${table}`, `delete table ${table}`, `add table ${table}`] : []),
    ...maps.map(({ kind, name, type }) => `add ${kind} ${table} ${name} { ${type}; }`),
    // Elements and rules refer to other chains, which must exist.
    ...chains.map(({ name, hook }) => `add chain ${table} ${name}${hook === undefined ? "" : ` { ${hook}; }`}`),
    ...renderElements(`delete element ${table}`, removes.map(splitId)),
    ...renderElements(
      `add element ${table}`,
      Array.from(adds, ([id, data]) => {
        const { map, key } = splitId(id);
        return { map, key: data === "" ? key : `${key} : ${data}` };
      }),
    ),
    ...chains.flatMap(({ name, rules }) => [
      `flush chain ${table} ${name}`,
      ...rules.map((rule) => `add rule ${table} ${name} ${rule}`),
    ]),
  ];
  return `${lines.join("\n")}\n`;
}

interface MapKey {
  readonly map: string;
  readonly key: string;
}

function renderElements(command: string, elements: readonly MapKey[]): readonly string[] {
  const byMap = Map.groupBy(elements, ({ map }) => map);
  return Array.from(byMap, ([map, group]) => {
    return `${command} ${map} { ${group.map(({ key }) => key).join(", ")} }`;
  });
}

function splitId(id: string): MapKey {
  const end = id.indexOf(" ");
  return { map: id.slice(0, end), key: id.slice(end + 1) };
}
