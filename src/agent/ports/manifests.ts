/** One manifest: its documents, or the reason why they cannot be read. */
export interface Manifest {
  /** `web.yaml`; empty if the source has only one. */
  readonly name: string;
  readonly documents?: readonly unknown[];
  readonly problem?: string;
}

/** Manifests of static pods: a folder on the board, or a URL. */
export interface ManifestSource {
  readonly type: "file" | "http";
  /** `/etc/bramble/pods`, `https://example.com/pods.yaml` */
  readonly place: string;
  readonly intervalMs: number;
  /** Rejects, with a reason for people, if the source does not answer. Its last manifests then stay in force. */
  read(signal: AbortSignal): Promise<readonly Manifest[]>;
}
