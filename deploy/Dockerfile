# ActorBroker in a container:  docker build -f deploy/Dockerfile -t actorbroker .
# One node with one listener on port 9092; docker-compose.yml in the root shows a cluster, and addresses for clients outside.
# --build-arg RUNTIME=mcr.microsoft.com/dotnet/aspnet:10.0-noble-chiselled makes one without a shell; deploy/release makes both.
ARG RUNTIME=mcr.microsoft.com/dotnet/aspnet:10.0
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY Directory.Build.props Directory.Build.targets Directory.Packages.props .editorconfig ./
COPY tools tools
COPY hocon hocon
COPY src src
COPY web web
# Docker says here which processor the image is for, where it knows of several.
ARG TARGETARCH
RUN dotnet publish src/ActorBroker -c Release -r "linux-$(echo "${TARGETARCH:-amd64}" | sed s/amd64/x64/)" --self-contained false -p:PublishReadyToRun=true -o /app --nologo && mkdir /data

FROM $RUNTIME
# uid 1654 is the one that the published images use for their user `app`
COPY --from=build --chown=1654:1654 /data /var/lib/actorbroker
COPY --from=build /app /opt/actorbroker
COPY deploy/bin /opt/actorbroker/bin
COPY hocon /etc/actorbroker
ENV PATH=/opt/actorbroker:/opt/actorbroker/bin:$PATH
USER 1654
VOLUME /var/lib/actorbroker
EXPOSE 9092 9093
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=15s --timeout=10s --start-period=10s --retries=3 \
  CMD ["actorbroker", "topics", "--bootstrap-server", "127.0.0.1:9092", "--list"]
ENTRYPOINT ["actorbroker"]
CMD ["start", "--data-dir", "/var/lib/actorbroker", "--listener", "0.0.0.0:9092"]
