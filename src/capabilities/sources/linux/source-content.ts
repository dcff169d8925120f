/** Reads the manifests of a tree, and converts its Compose files. */
import { isComposeFile } from "../../compose/contract/is-compose.ts";
import { type FileTree, manifestPaths, type SourceContent } from "./manifest-tree.ts";

/** Compose projects get `namespace`, where the source's account has its rights. Throws `SourceError`. */
export async function sourceContent(tree: FileTree, folder: string, namespace: string): Promise<SourceContent> {
  const files = await tree.read(await manifestPaths(tree, folder));
  if (!files.some(({ path, bytes }) => isComposeFile(path, bytes))) return { files };
  return (await import("./compose-projects.ts")).withProjects(tree, files, namespace);
}
