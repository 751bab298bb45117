# The `telemetry.listen` of each aggregator that you run yourself. The packaged configuration has this one:
# - targets: ["127.0.0.1:9401"]
[]
