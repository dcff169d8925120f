/**
 * Release 0.6.0 did not record the files of a ManifestSource, and only its next applied revision can tell them. It ran no
 * Kustomize, and stopped at a file that it could not read, except in the folder of a Compose project.
 */

interface ReadFiles {
  readonly revision: string;
  readonly kustomizations: readonly string[];
  readonly passedOver: readonly { readonly path: string; readonly why: string; readonly isOfProject?: boolean }[];
}

/** Returns why objects may be missing by accident, and why pods may restart although no file has changed. */
export function judgeUnrecordedFiles(
  { revision, kustomizations: [kustomization], passedOver }: ReadFiles,
  appliedRevision: string | undefined,
  isFolder: boolean,
): { readonly lossCause?: string | undefined; readonly restartRisk?: string | undefined } {
  if (kustomization === undefined) {
    const found = revision === appliedRevision ? undefined : passedOver.find(({ isOfProject }) => !isOfProject);
    return { lossCause: found && `${found.path}, which may have had objects before, is passed over (${found.why})` };
  }
  const risk = `earlier releases did not build ${kustomization}, and building it may restart pods. Add its name to spec.exclude to go on as before, or accept it`;
  return {
    lossCause: `${kustomization} is now built, which earlier releases did not do`,
    // That release gave a folder another revision, so a folder counts as unchanged.
    restartRisk: isFolder || revision === appliedRevision ? risk : undefined,
  };
}
