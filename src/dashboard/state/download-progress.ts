/** Shows a pod's image download as a progress bar with text. */
import { byteText } from "#lib/byte-text.ts";
import type { PodTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { Progress } from "./workload-progress.ts";

type Download = NonNullable<PodTelemetry["download"]>;

export function downloadShare({ bytes, totalBytes }: Download): number {
  return totalBytes === 0 ? 1 : Math.min(1, bytes / totalBytes);
}

export function downloadProgress(download: Download): Progress {
  const { image, bytes, totalBytes, source, problem } = download;
  const share = downloadShare(download);
  const amounts = `${byteText(bytes)} of ${byteText(totalBytes)}`;
  if (problem !== undefined)
    return { share, tone: "warning", words: `Pull of ${image} waits at ${amounts}: ${problem}` };
  return {
    share,
    tone: "busy",
    words: share === 1 ? `Unpacking ${image}` : `Pulling ${image} from ${source}: ${amounts}`,
  };
}
