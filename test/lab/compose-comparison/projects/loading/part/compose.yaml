services:
  included: { image: "probe:plain", environment: { WHO: $WHO }, volumes: ["./part.env:/conf:ro"] }
