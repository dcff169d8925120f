/** The port to the parser of a source's files, and the objects that it finds. */
import { type ObjectInFile, type PlacedObject, placeObject } from "../../../api/rules/manifests/placed-object.ts";
import type { Snapshot, SourceProject, SourceSecrets } from "../leader/ports.ts";
import type { FileTree } from "./manifest-tree.ts";

export interface ParseRequest {
  readonly tree: FileTree;
  /** The folder of the manifests in the tree. */
  readonly folder: string;
  /** The namespace that Compose projects are converted for. */
  readonly namespace: string;
  readonly secrets: SourceSecrets;
}

/** One result of parsing. A project comes before its objects. */
export type SourceItem =
  | { readonly type: "project"; readonly project: Omit<SourceProject, "objects"> }
  | { readonly type: "converted" | "manifest"; readonly found: ObjectInFile };

/** Parses a source's files into objects. Throws `SourceError`, and passes on errors from reading the files. */
export type SourceParser = (request: ParseRequest, signal: AbortSignal) => AsyncIterable<SourceItem>;

export type SourceContent = Pick<Snapshot, "objects" | "projects">;

export async function collectContent(items: AsyncIterable<SourceItem>): Promise<SourceContent> {
  const objects: PlacedObject[] = [];
  const projects: (Omit<SourceProject, "objects"> & { readonly objects: PlacedObject[] })[] = [];
  for await (const item of items) {
    if (item.type === "project") {
      projects.push({ ...item.project, objects: [] });
      continue;
    }
    const placed = placeObject(item.found);
    objects.push(placed);
    if (item.type === "converted") projects.at(-1)?.objects.push(placed);
  }
  return { objects, ...(projects.length > 0 && { projects }) };
}
