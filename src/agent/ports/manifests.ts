/** One manifest: its documents, or the reason why they cannot be read. */
export interface Manifest {
  /** The file name, such as `web.yaml`; empty if the source has only one manifest. */
  readonly name: string;
  readonly documents?: readonly unknown[];
  readonly problem?: string;
}

/** Manifests of static pods: a folder on the board, or a URL. */
export interface ManifestSource {
  readonly type: "file" | "http";
  /** The folder or URL, such as `/etc/bramble/pods` or `https://example.com/pods.yaml`. */
  readonly place: string;
  readonly intervalMs: number;
  /** Reads all manifests. Rejects with a readable reason if the source is down; its last manifests then stay valid. */
  read(signal: AbortSignal): Promise<readonly Manifest[]>;
}
