/** Reads a compiled device tree (Devicetree Specification, chapter 5). Pure. */
import { UsageError } from "#lib/errors.ts";

export interface TreeNode {
  /** Such as `/soc/mmc@7e202000`. */
  readonly path: string;
  readonly parent: TreeNode | undefined;
  readonly properties: ReadonlyMap<string, Buffer>;
}

const magic = 0xd00dfeed;
const tokens = { beginNode: 1, endNode: 2, property: 3, end: 9 } as const;
const cellBytes = 4;

/** Returns all nodes, each after its parent. Throws `UsageError` if the file `name` is not a device tree. */
export function parseDeviceTree(blob: Buffer, name: string): TreeNode[] {
  if (blob.length < cellBytes || blob.readUInt32BE(0) !== magic) throw new UsageError(`${name} is not a device tree`);
  const textAt = (start: number) => blob.toString("latin1", start, blob.indexOf(0, start));
  const namesOffset = blob.readUInt32BE(12);
  let offset = blob.readUInt32BE(8);
  const take = (length: number): Buffer => {
    const bytes = blob.subarray(offset, offset + length);
    offset += Math.ceil(length / cellBytes) * cellBytes;
    return bytes;
  };
  const takeCell = () => take(cellBytes).readUInt32BE();
  const nodes: TreeNode[] = [];
  const open: (TreeNode & { readonly properties: Map<string, Buffer> })[] = [];
  for (let token = takeCell(); token !== tokens.end; token = takeCell()) {
    const current = open.at(-1);
    if (token === tokens.beginNode) {
      const own = textAt(offset);
      take(own.length + 1);
      const path = `${current?.parent === undefined ? "" : current.path}/${own}`;
      const node = { path, parent: current, properties: new Map<string, Buffer>() };
      nodes.push(node);
      open.push(node);
    } else if (token === tokens.property) {
      const length = takeCell();
      current?.properties.set(textAt(namesOffset + takeCell()), take(length));
    } else if (token === tokens.endNode) {
      open.pop();
    }
  }
  return nodes;
}

/** A property as a list of texts; empty if the node lacks it. */
export function textsOf(node: TreeNode, property: string): string[] {
  return node.properties.get(property)?.toString("latin1").split("\0").slice(0, -1) ?? [];
}

/** A property as a list of 32-bit numbers; empty if the node lacks it. */
export function cellsOf(node: TreeNode, property: string): number[] {
  const bytes = node.properties.get(property) ?? Buffer.alloc(0);
  return Array.from({ length: bytes.length / cellBytes }, (_, index) => bytes.readUInt32BE(index * cellBytes));
}

/**
 * The source of an overlay that turns `base` into `wanted`, apart from the board's name in the root node. Throws
 * `UsageError` if they differ in more than properties that an overlay can set.
 */
export function overlaySource(base: readonly TreeNode[], wanted: readonly TreeNode[]): string {
  const refusal = (path: string) =>
    new UsageError(`the device trees differ at ${path} by more than an overlay can set`);
  const lines = ["/dts-v1/;", "/plugin/;"];
  if (base.length !== wanted.length) throw refusal("/");
  for (const { path, properties } of wanted.slice(1)) {
    const before = base.find((node) => node.path === path)?.properties;
    if (before === undefined || before.keys().some((name) => !properties.has(name))) throw refusal(path);
    const changed = Array.from(properties).filter(([name, value]) => before.get(name)?.equals(value) !== true);
    if (changed.some(([name]) => name === "phandle")) throw refusal(path);
    const settings = changed.map(([name, value]) => `  ${name} = [${value.toString("hex")}];`);
    if (settings.length > 0) lines.push(`&{${path}} {`, ...settings, "};");
  }
  return `${lines.join("\n")}\n`;
}
