# The `--listen` address of each `ditto-operator workflow verify --follow`, for example:
# - targets: ["127.0.0.1:9402"]
[]
