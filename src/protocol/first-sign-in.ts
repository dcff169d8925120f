/**
 * How the laptop that prepared a founding card becomes the new fleet's administrator. The card carries a request for a
 * certificate and a secret, and the key stays on the laptop. The board signs the request when it founds the fleet.
 */
import { z } from "zod";
import { nodeNamePattern } from "./join-exchange.ts";

/** GET, without credentials: the certificate for the laptop's key. 404 if no prepared card set up this voter. */
export const firstSignInPath = "/bramble/v1/first-sign-in";

const damaged = "is damaged: run `bramble card prepare --found` again";

export const laptopRequestSchema = z.strictObject({
  /** A certificate signing request (PKCS #10) for the laptop's key. */
  request: z.string().includes("BEGIN CERTIFICATE REQUEST", damaged),
  /** A random secret with which the laptop recognizes the fleet. It gives no rights. */
  secret: z.string().regex(/^[0-9a-f]{64}$/, damaged),
});
export type LaptopRequest = z.infer<typeof laptopRequestSchema>;

export const firstSignInSchema = z.object({
  fleet: z.string().regex(nodeNamePattern),
  /** An administrator's certificate for the laptop's key. */
  certificatePem: z.string(),
  /** A proof, made with the card's secret, that the fleet's CA is the expected one. */
  proof: z.string(),
});
export type FirstSignIn = z.infer<typeof firstSignInSchema>;
