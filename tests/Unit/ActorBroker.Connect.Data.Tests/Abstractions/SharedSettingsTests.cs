using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Data.Tests.Abstractions;

public sealed class SharedSettingsTests
{
    [Fact]
    public void Nested_settings_have_their_prefix_and_the_defaults_of_their_instance()
    {
        var options = Create(new() { ["db.ssl.keystore.password"] = "p", ["retry.backoff.ms"] = "7" }).Options;
        Assert.Equal(("p", 2, 7), (options.Tls.KeyStorePassword, options.Retry.MaxRetries, options.Retry.InitialBackoff.Milliseconds));
        Assert.Equal("", Create([]).Options.Tls.KeyStorePassword);
        var definition = OptionsDefinition.Of(typeof(NestingOptions));
        Assert.Equal(("PASSWORD", "2"), (definition.Find("db.ssl.key.password")!.TypeName, definition.Find("max.retries")!.Default));
    }

    [Fact]
    public void An_unreadable_store_is_named_with_its_prefix()
    {
        var plugin = Create(new() { ["db.ssl.truststore.location"] = "missing.pem" });
        var error = Assert.Throws<PluginSettingsException>(() => plugin.Options.Tls.Load(plugin.Context));
        Assert.Equal("db.ssl.truststore.location", error.Errors[0].Setting);
    }

    [Fact]
    public void Nested_settings_that_instances_share_are_rejected() =>
        Assert.Throws<NotSupportedException>(() => OptionsDefinition.Of(typeof(SharingOptions)));

    [Theory]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public async Task Only_transient_errors_are_retried_up_to_the_limit(bool isTransient, int expected)
    {
        var (retry, attempts) = (Create(new() { ["retry.backoff.ms"] = "0" }).Options.Retry, 0);
        await Assert.ThrowsAsync<IOException>(() =>
            retry.RunAsync<int>(_ => throw new IOException($"{++attempts}"), _ => isTransient, TimeProvider.System, default));
        Assert.Equal(expected, attempts);
    }

    [Theory]
    [InlineData(0, 100, 100)]
    [InlineData(3, 600, 800)]
    [InlineData(1000, 45_000, 60_000)]
    public void The_delay_doubles_up_to_its_limit(int retries, int minMs, int maxMs) =>
        Assert.InRange(new RetrySettings().GetDelay(retries).TotalMilliseconds, minMs, maxMs);

    private static NestingPredicate Create(Dictionary<string, string?> settings) => PluginHarness.Create<NestingPredicate>(settings);

    private sealed class NestingOptions
    {
        [NestedSettings("db.ssl.")]
        public TlsSettings Tls { get; init; } = new();

        [NestedSettings]
        public RetrySettings Retry { get; init; } = new() { MaxRetries = 2 };
    }

    private sealed class SharingOptions
    {
        private static readonly RetrySettings Shared = new();

        [NestedSettings]
        public RetrySettings Retry { get; init; } = Shared;
    }

    private sealed class NestingPredicate : RecordPredicate<NestingOptions>
    {
        public override bool Test(ConnectRecord record) => true;
    }
}
