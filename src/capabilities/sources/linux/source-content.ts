/** Reads the manifests of a tree, and converts its Compose files. */
import { isComposeFile } from "../../compose/contract/is-compose.ts";
import { type FileTree, findManifestPaths, type SourceContent } from "./manifest-tree.ts";

/** Reads a folder's manifests, and converts its Compose projects for `namespace`. Throws `SourceError`. */
export async function readSourceContent(tree: FileTree, folder: string, namespace: string): Promise<SourceContent> {
  const files = await tree.read(await findManifestPaths(tree, folder));
  if (!files.some(({ path, bytes }) => isComposeFile(path, bytes))) return { files };
  return (await import("./compose-projects.ts")).convertComposeProjects(tree, files, namespace);
}
