using System.Collections.Concurrent;
using ActorBroker.Harness;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Tests;

/// <summary>Configurations that were written for Confluent.Kafka.</summary>
public sealed class ConfluentSettingsTests
{
    private const string OAuth = "security.protocol=SaslSsl|sasl.mechanism=OAuthBearer";

    private readonly WarningLog log = new();

    [Fact]
    public void Each_setting_without_effect_is_reported_once_and_without_its_value()
    {
        var names = ClientPropertyNames.WithoutEffect.Order(StringComparer.Ordinal).ToList();
        var options = ClientOptions.FromProperties(Parse(string.Join('|', names.Select(static name => $"{name}=hush"))), log);
        options.Validate();

        Assert.Equal(names, log.Settings);
        Assert.DoesNotContain(log.Lines, static line => line.Contains("hush", StringComparison.Ordinal));
    }

    [Fact]
    public void Options_that_a_library_derives_report_when_the_client_starts()
    {
        new ClientOptions(new PropertyValues(Parse("debug=all"))) { LoggerFactory = log }.Validate();

        Assert.Equal(["debug"], log.Settings);
    }

    [Fact]
    public void A_producer_limits_its_responses_too() =>
        Assert.Equal(100_000, ProducerOptions.FromProperties(Parse("receive.message.max.bytes=100000"), log).ReceiveMaxBytes);

    [Fact]
    public void Without_a_logger_a_warning_goes_to_standard_error_once()
    {
        var (original, captured) = (Console.Error, new StringWriter());
        Console.SetError(captured);
        try
        {
            ClientOptions.FromProperties(Parse("log.thread.name=true"));
            ClientOptions.FromProperties(Parse("log.thread.name=true"));
        }
        finally
        {
            Console.SetError(original);
        }

        Assert.Equal(2, captured.ToString().Split("The setting log.thread.name has no effect").Length);
    }

    [Theory]
    [InlineData("security.protocol=sasl_ssl|sasl.mechanisms=plain|sasl.username=$ConnectionString|sasl.password=a=b;c|ssl.ca.location=probe", "")]
    [InlineData("security.protocol=ssl|sasl.password=hush|ssl.truststore.type=PEM", "sasl.password")]
    [InlineData("client.dns.lookup=use_all_dns_ips", "")]
    [InlineData("security.protocol=plaintext|ssl.ca.location=/none", "ssl.ca.location")]
    [InlineData("request.timeout.ms=60000|socket.timeout.ms=30000", "request.timeout.ms")]
    [InlineData("socket.keepalive.enable=True|connections.max.idle.ms=180000|metadata.max.age.ms=180000", "")]
    public void Only_settings_that_are_not_used_are_reported(string text, string expected)
    {
        ClientOptions.FromProperties(Parse(text), log);

        Assert.Equal(expected, string.Join(' ', log.Settings));
    }

    [Fact]
    public void Defaults_that_differ_from_those_of_librdkafka_are_reported_to_its_users()
    {
        ProducerOptions.FromProperties(Parse("linger.ms=5"), log);
        ConsumerOptions.FromProperties(Parse("fetch.wait.max.ms=5|isolation.level=ReadCommitted"), log);
        Assert.Empty(log.Settings);

        ProducerOptions.FromProperties(Parse("queue.buffering.max.ms=5"), log);
        ConsumerOptions.FromProperties(Parse("fetch.wait.max.ms=5"), log);
        Assert.Equal(["partitioner", "isolation.level"], log.Settings);
    }

    [Fact]
    public void The_classes_of_Confluent_show_that_its_defaults_are_expected()
    {
        ProducerOptions.FromProperties(new Confluent.Kafka.ProducerConfig { BootstrapServers = "a:1" }, log);
        ConsumerOptions.FromProperties(new Confluent.Kafka.ConsumerConfig { BootstrapServers = "a:1", GroupId = "shop" }, log);

        Assert.Equal(["partitioner", "isolation.level"], log.Settings);
    }

    [Theory]
    [InlineData("statistics.interval.ms=5000")]
    [InlineData("log_level=3")]
    public void Common_settings_of_librdkafka_show_that_its_defaults_are_expected(string text)
    {
        ConsumerOptions.FromProperties(Parse(text), log);

        Assert.Contains("isolation.level", log.Settings);
    }

    [Fact]
    public void Empty_placeholders_for_credentials_need_no_security_protocol()
    {
        var options = ClientOptions.FromProperties(Parse("security.protocol=|sasl.mechanism=|sasl.username=|ssl.ca.location="), log);

        Assert.Null(options.Security);
        Assert.Empty(log.Settings);
        Assert.Throws<ClientPropertyException>(() => ClientOptions.FromProperties(Parse("sasl.mechanism=|sasl.username=ann"), log));
    }

    [Theory]
    [InlineData("All", Acks.All)]
    [InlineData("Leader", Acks.Leader)]
    [InlineData("None", Acks.None)]
    public void Acks_may_be_an_enum_name(string name, Acks expected) =>
        Assert.Equal(expected, ProducerOptions.FromProperties(Parse($"acks={name}"), log).Acks);

    [Fact]
    public void A_commit_interval_of_zero_is_reported_to_users_of_Java()
    {
        ConsumerOptions.FromProperties(Parse("auto.commit.interval.ms=0|enable.auto.commit=false"), log);
        Assert.Empty(log.Settings);

        ConsumerOptions.FromProperties(Parse("auto.commit.interval.ms=0"), log);
        Assert.Equal(["auto.commit.interval.ms"], log.Settings);
    }

    [Fact]
    public void A_producer_accepts_the_values_of_librdkafka()
    {
        var options = ProducerOptions.FromProperties(
            Parse("linger.ms=1.7|message.timeout.ms=0|message.send.max.retries=2|enable.idempotence=1|compression.codec=inherit"
                + "|partitioner=ConsistentRandom|enable.gapless.guarantee=false"),
            log);

        Assert.Equal(
            ((int?)2, int.MaxValue, 2, (bool?)true, Partitioner.Crc32),
            (options.LingerMs, options.DeliveryTimeoutMs, options.MaxRetries, options.EnableIdempotence, options.Partitioner));
    }

    [Fact]
    public void A_consumer_accepts_the_values_of_librdkafka()
    {
        var options = ConsumerOptions.FromProperties(
            Parse("enable.auto.offset.store=False|auto.commit.interval.ms=0|receive.message.max.bytes=100512|enable.auto.commit=f"
                + "|auto.commit.enable=true"),
            log);
        options.ValidateReading();

        Assert.Equal(
            (false, false, int.MaxValue, 100_512, 100_000),
            (options.EnableAutoOffsetStore, options.EnableAutoCommit, options.AutoCommitIntervalMs, options.ReceiveMaxBytes,
                options.FetchMaxBytes));
        Assert.Throws<ClientPropertyException>(() => ConsumerOptions.FromProperties(Parse("topic.blacklist=^secret"), log));
    }

    [Theory]
    [InlineData("security.protocol=ssl|ssl.crl.location=/revoked.pem", "ssl.crl.location")]
    [InlineData("enable.gapless.guarantee=true", "enable.gapless.guarantee")]
    [InlineData("enable.partition.eoff=true", "enable.partition.eoff")]
    [InlineData(OAuth + "|sasl.oauthbearer.metadata.authentication.type=azure_imds", "sasl.oauthbearer.metadata.authentication.type")]
    [InlineData(OAuth + "|sasl.oauthbearer.token.endpoint.url=file:///t|sasl.oauthbearer.extensions=a=1,b", "sasl.oauthbearer.extensions")]
    [InlineData(OAuth + "|sasl.oauthbearer.token.endpoint.url=file:///t|sasl.oauthbearer.extensions=auth=x", "sasl.oauthbearer.extensions")]
    [InlineData(OAuth + "|sasl.oauthbearer.token.endpoint.url=file:///t|sasl.oauthbearer.config=extension_a=", "sasl.oauthbearer.config")]
    public void A_setting_that_cannot_be_ignored_is_rejected(string text, string property) =>
        Assert.Equal(property, Assert.Throws<ClientPropertyException>(() => ProducerOptions.FromProperties(Parse(text), log)).Property);

    [Theory]
    [InlineData("sasl.oauthbearer.method=oidc|sasl.oauthbearer.token.endpoint.url=https://127.0.0.1/t|sasl.oauthbearer.client.id=a"
        + @"|sasl.oauthbearer.client.secret=b|sasl.oauthbearer.scope=c|sasl.oauthbearer.extensions=cluster=one, pool=a\,b")]
    [InlineData("enable.sasl.oauthbearer.unsecure.jwt=true|sasl.oauthbearer.config=principal=ann extension_cluster=one extension_pool=a,b")]
    [InlineData("sasl.oauthbearer.token.endpoint.url=file:///t|sasl.jaas.config=org.apache.kafka.common.security.oauthbearer"
        + ".OAuthBearerLoginModule required extension_cluster='one' extension_pool=\"a,b\";")]
    public void Extensions_come_from_any_of_their_settings(string text)
    {
        var sasl = ClientOptions.FromProperties(Parse($"{OAuth}|{text}"), log).Security!.Sasl!;

        Assert.Equal(new Dictionary<string, string> { ["cluster"] = "one", ["pool"] = "a,b" }, sasl.Extensions);
        Assert.Empty(log.Settings);
    }

    [Fact]
    public async Task The_application_can_supply_the_tokens()
    {
        static ValueTask<string> Token(CancellationToken cancellation) => ValueTask.FromResult("signed");

        var sasl = ConsumerOptions.FromOAuthProperties(Parse(OAuth), Token, log).Security!.Sasl!;

        Assert.Equal("signed", await sasl.Token!(CancellationToken.None));
        Assert.Throws<ClientPropertyException>(() => ConsumerOptions.FromOAuthProperties(Parse("security.protocol=ssl"), Token, log));
    }

    [Fact]
    public void A_certificate_and_its_key_may_each_be_text_or_a_file_and_authorities_may_be_a_directory()
    {
        using var certificates = new TestCertificates();
        var own = certificates.Issue("CN=ann");
        var (certificate, key) = (own.ExportCertificatePem(), TestCertificates.KeyOf(own));
        string[] identities =
        [
            $"ssl.certificate.pem={certificate}|ssl.key.location={certificates.Write("own.key", key)}",
            $"ssl.certificate.location={certificates.Write("own.crt", certificate)}|ssl.key.pem={key}",
        ];

        foreach (var identity in identities)
        {
            var text = $"security.protocol=ssl|{identity}|ssl.ca.location={Path.GetDirectoryName(certificates.RootFile)}";
            var tls = ClientOptions.FromProperties(Parse(text), log).Security!.Tls!;

            Assert.True(tls.KeyStore!.HasKey);
            Assert.Contains(tls.TrustStore!.Certificates, trusted => trusted.Thumbprint == certificates.Root.Thumbprint);
        }
    }

    private static IEnumerable<KeyValuePair<string, string>> Parse(string text) => $"bootstrap.servers=a:1|{text}".Split('|')
        .Select(static line => line.Split('=', 2)).Select(static parts => KeyValuePair.Create(parts[0], parts[1]));

    private sealed class WarningLog : ILoggerFactory, ILogger
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public IEnumerable<string> Settings => Lines.Select(static line => line.Split(' ')[2]);

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Enqueue(formatter(state, exception));
    }
}
