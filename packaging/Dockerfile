# The operator in a container, for those who prefer one:
#
#   docker build -t localhost/ditto-operator -f packaging/Dockerfile .
#   docker run --rm localhost/ditto-operator generate
#   network="--node-url URL --contract-addr ATTESTATION_CENTER"
#   docker run --rm --env OPERATOR_PRIVATE_KEY --env CONSENSUS_PRIVATE_KEY localhost/ditto-operator register $network
#   docker run --rm --env OPERATOR_PRIVATE_KEY localhost/ditto-operator set-signer $network --address SIGNER
#   docker run -d --name ditto-operator --restart unless-stopped --env EXECUTOR_PRIVATE_KEY --env CONSENSUS_PRIVATE_KEY \
#     -v ditto-operator:/var/lib/ditto-operator --cap-drop ALL --security-opt no-new-privileges \
#     localhost/ditto-operator run $network
#   docker run --rm --env EXECUTOR_PRIVATE_KEY localhost/ditto-operator deactivate $network
#   docker run --rm --env OPERATOR_PRIVATE_KEY localhost/ditto-operator deregister $network
#
# Votes are signed with a key of their own, so `register` and `run` need CONSENSUS_PRIVATE_KEY besides what earlier documents
# name; `generate` prints one. Instead of flags and variables /etc/ditto may be mounted, with operator.toml and keystores that
# belong to user 999, mode 600. The volume holds the journal of what was signed: never run two containers with one consensus
# key. With `--network host` other nodes can reach this one, too. The sandbox needs seccomp, and takes Landlock; Docker's own
# profile allows both.
#
# GCC 16's image is based on Debian 13, so the operator runs on that too.
FROM gcc:16-trixie AS build
ENV RUSTUP_HOME=/usr/local/rustup CARGO_HOME=/usr/local/cargo PATH=/usr/local/cargo/bin:$PATH
COPY --from=rust:1.100-slim-trixie /usr/local/rustup /usr/local/rustup
COPY --from=rust:1.100-slim-trixie /usr/local/cargo /usr/local/cargo
WORKDIR /source
COPY . .
RUN cargo build --profile maxperf --locked --bin ditto-operator

FROM debian:trixie-slim
RUN apt-get update -qq \
 && apt-get install -qq -y --no-install-recommends ca-certificates \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --system --uid 999 --home-dir /var/lib/ditto-operator ditto \
 && install --directory --owner ditto --group ditto --mode 700 /var/lib/ditto-operator
COPY LICENSE-MIT LICENSE-APACHE /usr/share/doc/ditto-operator/
COPY packaging/docker-entrypoint.sh /usr/bin/
COPY --from=build /source/target/maxperf/ditto-operator /usr/bin/
USER 999
VOLUME /var/lib/ditto-operator
# It drains, for up to 5 s.
STOPSIGNAL SIGTERM
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["run"]
