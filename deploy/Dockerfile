# ActorBroker in a container:  docker build -f deploy/Dockerfile -t actorbroker .
# By default it runs one node on port 9092. docker-compose.yml adds a cluster, external addresses and the console.
# For an image without a shell, add --build-arg RUNTIME=mcr.microsoft.com/dotnet/aspnet:10.0-noble-chiseled-extra.
# deploy/release builds both images.
ARG RUNTIME=mcr.microsoft.com/dotnet/aspnet:10.0
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY Directory.Build.props Directory.Build.targets Directory.Packages.props .editorconfig ./
COPY tools tools
COPY hocon hocon
COPY src src
COPY web web
# BuildKit sets the target architecture.
ARG TARGETARCH
RUN dotnet publish src/ActorBroker -c Release -r "linux-$(echo "${TARGETARCH:-amd64}" | sed s/amd64/x64/)" --self-contained false -p:PublishReadyToRun=true -o /app --nologo && mkdir /data

FROM $RUNTIME
# 1654 is the user `app` of the base images.
COPY --from=build --chown=1654:1654 /data /var/lib/actorbroker
COPY --from=build --chown=1654:1654 /data /var/lib/actorbroker-secrets
COPY --from=build /app /opt/actorbroker
COPY deploy/bin /opt/actorbroker/bin
COPY deploy/compose/with-cookie /usr/local/bin/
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
