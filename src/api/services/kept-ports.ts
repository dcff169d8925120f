const sshPort = 22;

/** UDP. On it, boards agree which of them answers for a Service's address on the LAN. */
export const lanAdvertisementPort = 8885;

/** No Service gets these at a board's own address. `fleetPorts`: those on which boards reach each other. */
export function keptPortsOf(fleetPorts: Readonly<Record<string, number>>): readonly number[] {
  return [sshPort, ...Object.values(fleetPorts)];
}
