# A service without any setting. The recorded answers of the other projects list only how they differ from this one.
services:
  plain: { image: "probe:plain" }
