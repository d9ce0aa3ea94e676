using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Http.Elasticsearch;
using ActorBroker.Connectors.Http.Requests;
using ActorBroker.Connectors.Jdbc.Sink;
using ActorBroker.Connectors.Postgres;
using ActorBroker.Connectors.Queues.Jms;
using ActorBroker.Connectors.Storage.S3;

namespace ActorBroker.Connectors.Tests;

/// <summary>What the built-in connectors do with the settings of their Java counterparts that they do not implement.</summary>
public sealed class JavaSettingsTests
{
    private readonly List<PluginSettingError> warnings = [];

    [Theory]
    [InlineData("search", "type.name=books")]
    [InlineData("search", "topic.index.map=a:b")]
    [InlineData("search", "elastic.https.ssl.keymanager.algorithm=SunX509")]
    [InlineData("http", "confluent.topic.bootstrap.servers=127.0.0.1:1")]
    [InlineData("http", "reporter.bootstrap.servers=127.0.0.1:1")]
    [InlineData("http", "reporter.producer.sasl.mechanism=PLAIN")]
    [InlineData("cdc", "schema.history.internal.kafka.topic=ddl")]
    [InlineData("cdc", "database.server.id=12")]
    [InlineData("cdc", "plugin.name=wal2json")]
    [InlineData("cdc", "snapshot.max.threads=4")]
    [InlineData("cdc", "signal.enabled.channels=source,jmx")]
    [InlineData("jdbc", "connection.url=jdbc:mysql://127.0.0.1:1/d?cachePrepStmts=true")]
    [InlineData("jdbc", "connection.url=jdbc:mysql://127.0.0.1:1/d?serverTimezone=Asia/Seoul")]
    [InlineData("s3", "s3.credentials.provider.class=com.amazonaws.auth.EnvironmentVariableCredentialsProvider")]
    [InlineData("mq", "mq.queue.manager=SHOP")]
    public async Task A_harmless_setting_is_a_warning(string connector, string setting)
    {
        await using var plugin = Create(connector, setting);

        Assert.Equal(setting.Split('=')[0], Assert.Single(warnings).Setting);
    }

    [Theory]
    [InlineData("search", "elastic.https.ssl.cipher.suites=TLS_AES_256_GCM_SHA384")]
    [InlineData("http", "https.ssl.truststore.certificates=pem")]
    [InlineData("cdc", "column.exclude.lists=public.t.ssn")]
    [InlineData("cdc", "column.black.list=public.t.ssn")]
    [InlineData("cdc", "column.mask.12.chars=public.t.ssn")]
    [InlineData("cdc", "columns.mask.with.12.chars=public.t.ssn")]
    [InlineData("cdc", "database.ssl.mode=verify-full")]
    [InlineData("cdc", "converters=isbn")]
    [InlineData("cdc", "post.processors=reselect")]
    [InlineData("cdc", "signal.enabled.channels=file")]
    [InlineData("jdbc", "field.whitelist=id")]
    [InlineData("jdbc", "connection.url=jdbc:mysql://127.0.0.1:1/d?tlsVersions=TLSv1.3")]
    [InlineData("s3", "s3.sse.name=AES256")]
    public void A_setting_that_protects_or_shapes_data_is_an_error(string connector, string setting) => Assert.Equal(
        setting.Split('=')[0], Assert.Single(Assert.Throws<PluginSettingsException>(() => Create(connector, setting)).Errors).Setting);

    [Fact]
    public async Task The_old_names_of_filters_take_effect()
    {
        await using var plugin = (PostgresCdcConnector)Create("cdc", "table.whitelist=public.a", "column.blacklist=public.a.ssn");
        var settings = new Connectors.Postgres.Settings.CdcSettings(plugin.Options, plugin.Context);

        Assert.Equal((true, false), (settings.Includes("public", "a"), settings.Includes("public", "b")));
        Assert.Equal((true, false), (settings.IncludesColumn("public.a.id"), settings.IncludesColumn("public.a.ssn")));
    }

    [Fact]
    public void The_test_harness_still_rejects_an_unknown_setting() => Assert.Throws<PluginSettingsException>(
        () => PluginHarness.Create<HttpSinkConnector>(new() { ["http.api.url"] = "http://127.0.0.1:1", ["colour"] = "red" }));

    private Plugin Create(string connector, params string[] extra)
    {
        (Plugin Plugin, string[] Settings) chosen = connector switch
        {
            "search" => (new ElasticsearchSinkConnector(), ["connection.url=http://127.0.0.1:1"]),
            "http" => (new HttpSinkConnector(), ["http.api.url=http://127.0.0.1:1"]),
            "cdc" => (new PostgresCdcConnector(),
                ["database.hostname=127.0.0.1", "database.user=u", "database.dbname=d", "topic.prefix=p"]),
            "jdbc" => (new JdbcSinkConnector(), ["connection.url=jdbc:mysql://127.0.0.1:1/d", "connection.user=u"]),
            "mq" => (new IbmMqSourceConnector(), ["mq.hostname=127.0.0.1", "kafka.topic=t", "jms.destination.name=q"]),
            _ => (new S3SinkConnector(),
            [
                "s3.bucket.name=lake", "store.url=http://127.0.0.1:1", "aws.access.key.id=k", "aws.secret.access.key=s", "flush.size=1",
                "format.class=io.confluent.connect.s3.format.json.JsonFormat",
            ]),
        };
        var settings = extra.Concat(chosen.Settings).Select(setting => setting.Split('=', 2)).DistinctBy(pair => pair[0])
            .ToDictionary(pair => pair[0], string? (pair) => pair[1]);
        chosen.Plugin.Initialize(settings, new() { ConnectorSettings = settings, OnSettingWarning = warnings.Add }, toleratesUnknown: true);
        return chosen.Plugin;
    }
}
