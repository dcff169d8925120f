/** A board's hardware, as returned by a `hardware` stream and `bramble hardware`. It contains no serial numbers. */
import { z } from "zod";

export const boardHardwareSchema = z.object({
  model: z.string(),
  revision: z.string(),
  processor: z.string(),
  memoryBytes: z.number(),
  system: z.string(),
  kernel: z.string(),
  disks: z.array(z.object({ name: z.string(), model: z.string(), sizeBytes: z.number(), mounts: z.array(z.string()) })),
  usb: z.array(z.object({ id: z.string(), name: z.string() })),
  wifi: z.array(
    z.object({
      interface: z.string(),
      network: z.string(),
      signalDbm: z.number().optional(),
      megahertz: z.number().optional(),
    }),
  ),
  /** One note for each item that could not be read, with the remedy. */
  notes: z.array(z.string()),
});
export type BoardHardware = z.infer<typeof boardHardwareSchema>;

export function formatWifi({ interface: name, network, signalDbm, megahertz }: BoardHardware["wifi"][number]): string {
  const figures = [signalDbm ? `${signalDbm} dBm` : [], megahertz ? `${megahertz} MHz` : []].flat();
  return [`${network} on ${name}`, ...figures].join(", ");
}
