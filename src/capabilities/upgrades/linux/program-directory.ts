/** Where `packaging/starter` looks for the versions that the fleet has installed. */
export const programDirectory = "/var/lib/bramble-program";
