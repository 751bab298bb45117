# The `telemetry.listen` of each operator that you run; `[]` if there is none. Prometheus reads this file again when it changes.
- targets: ["127.0.0.1:9400"]
