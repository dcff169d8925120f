/** The interface for reading the dashboard's files; the daemon implements it. */

export type AssetEncoding = "identity" | "gzip" | "br";

export interface DashboardAsset {
  /** The file name, such as `app-5DQ3VN7K.js`. */
  readonly name: string;
  readonly contentType: string;
  /** A hash of the content, for ETags. */
  readonly hash: string;
  /** Whether the file name contains a content hash, so that browsers may cache the file forever. */
  readonly isImmutable: boolean;
}

export interface DashboardAssets {
  find(name: string): DashboardAsset | undefined;
  read(asset: DashboardAsset, encoding: AssetEncoding): Promise<Uint8Array>;
}
