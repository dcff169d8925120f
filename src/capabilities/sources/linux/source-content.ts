/** The port to the parser of a source's files, and the objects that it finds. */
import { type ObjectInFile, type PlacedObject, placeObject } from "#api/rules/manifests/placed-object.ts";
import { type ReadSettings, type Snapshot, SourceError, type SourceProject } from "../leader/ports.ts";
import type { FileTree } from "./manifest-tree.ts";

export interface ParseRequest extends ReadSettings {
  readonly tree: FileTree;
  /** The folder of the manifests in the tree. */
  readonly folder: string;
  /** The namespace that Compose projects are converted for. */
  readonly namespace: string;
  /** The program `kustomize` if the leader has it, and a folder in memory for its files. */
  readonly kustomize: { readonly program: string | undefined; readonly scratch: string };
}

/** One result of parsing. A project comes before its objects. */
export type SourceItem =
  | { readonly type: "project"; readonly project: Omit<SourceProject, "objects" | "alone"> }
  /** Begins the variant `alone` of the last project. */
  | { readonly type: "variant"; readonly project: Omit<SourceProject, "objects" | "alone">; readonly folder: string }
  | { readonly type: "ofVariant"; readonly converted: ObjectInFile }
  | { readonly type: "failure"; readonly message: string }
  | { readonly type: "warning"; readonly message: string }
  | ({ readonly type: "files" } & Pick<Snapshot, "passedOver" | "kustomizations">)
  | { readonly type: "converted" | "manifest"; readonly found: ObjectInFile };

/** Parses a source's files into objects. Throws `SourceError`, and passes on errors from reading the files. */
export type SourceParser = (request: ParseRequest, signal: AbortSignal) => AsyncIterable<SourceItem>;

export type SourceContent = Omit<Snapshot, "revision" | "origin" | "isRewritten" | "changedMs">;

type OpenProject = Omit<SourceProject, "objects" | "alone"> & { readonly objects: PlacedObject[] };

/** Gathers the items. Throws `SourceError` if the only results are failed projects. */
export async function collectContent(items: AsyncIterable<SourceItem>): Promise<SourceContent> {
  const objects: PlacedObject[] = [];
  const projects: (OpenProject & { alone?: OpenProject & { readonly folder: string } })[] = [];
  const failures: string[] = [];
  const warnings: string[] = [];
  const files = new Set<string>();
  let others: Pick<Snapshot, "passedOver" | "kustomizations"> = { passedOver: [], kustomizations: [] };
  for await (const item of items) {
    const last = projects.at(-1);
    if (item.type === "project") projects.push({ ...item.project, objects: [] });
    else if (item.type === "variant")
      Object.assign(last ?? {}, { alone: { ...item.project, folder: item.folder, objects: [] } });
    else if (item.type === "ofVariant") last?.alone?.objects.push(placeObject(item.converted));
    else if (item.type === "failure") failures.push(item.message);
    else if (item.type === "warning") warnings.push(item.message);
    else if (item.type === "files") others = { passedOver: item.passedOver, kustomizations: item.kustomizations };
    else {
      const placed = placeObject(item.found);
      objects.push(placed);
      files.add(item.found.file);
      if (item.type === "converted") last?.objects.push(placed);
    }
  }
  if (objects.length === 0 && failures[0] !== undefined) throw new SourceError("InvalidManifest", failures[0]);
  return {
    objects,
    failures,
    files: [...files],
    ...others,
    ...(warnings.length > 0 && { warnings }),
    ...(projects.length > 0 && { projects }),
  };
}
