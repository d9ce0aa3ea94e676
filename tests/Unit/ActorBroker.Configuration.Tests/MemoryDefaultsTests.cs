using ActorBroker.Model.Budgets;

namespace ActorBroker.Configuration.Tests;

public sealed class MemoryDefaultsTests
{
    [Theory]
    [InlineData("512MiB", 40, 16, 64)]
    [InlineData("2GiB", 232, 104, 256)]
    [InlineData("16GiB", 512, 512, 256)]
    public void The_defaults_follow_the_memory(string memory, long requestMib, long transientMib, long queryMib)
    {
        var options = Load($"limits.memory={memory}").Options;

        Assert.Equal(
            (requestMib, transientMib, queryMib),
            (options.Limits.QueuedRequestMaxBytes >> 20, options.Queues.MaxTransientBytes >> 20, options.Sql.MaxQueryMemoryBytes >> 20));
    }

    [Fact]
    public void An_explicit_setting_keeps_its_effect_and_gets_a_warning()
    {
        var loaded = Load("limits.memory=512MiB", "queues.max-transient-memory=512MiB", "queued.max.request.bytes=209715200");

        Assert.Equal((512L << 20, 200L << 20), (loaded.Options.Queues.MaxTransientBytes, loaded.Options.Limits.QueuedRequestMaxBytes));
        Assert.True(MemoryBudget.Of(loaded.Options, TimeProvider.System).Lease("User:red", MemoryUse.Transient).TryAdd(500 << 20));
        Assert.Contains("queues.max-transient-memory", Assert.Single(loaded.Warnings));
    }

    [Fact]
    public void A_limit_that_no_node_fits_in_is_rejected() =>
        Assert.Contains("at least 128 MiB", Assert.Throws<OptionsException>(() => Load("limits.memory=512")).Message);

    private static LoadedOptions Load(params string[] sets) => MemoryDefaults.Apply(OptionsLoader.Load(new SettingSources { Sets = sets }));
}
