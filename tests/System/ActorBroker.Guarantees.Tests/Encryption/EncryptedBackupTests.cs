using System.Text.RegularExpressions;

namespace ActorBroker.Guarantees.Tests.Encryption;

[Trait("Category", "Slow")]
public sealed class EncryptedBackupTests : SecretSite
{
    private const string Topic = "salaries";

    [Theory]
    [InlineData("--dir")]
    [InlineData("--store")]
    public async Task A_backup_from_before_the_key_is_encrypted_rotated_and_restored(string kind)
    {
        var source = await StartAsync("source", null);
        string[] place = [kind, Directory.CreateDirectory(PathOf("backup")).FullName];
        await AddServiceSecretsAsync(source);
        await ProduceAsync(source, 1, 65_000, 900_000, 900_000);
        Assert.Matches(@"In the clear: all records; .*\(lines\).*\(jobs\)", await source.RunAsync(["backup", .. place]));

        await ProduceAsync(source, 70_000);
        string[] retention = kind == "--store" ? ["--keep-points", "1"] : [];
        var first = await source.RunAsync(["backup", .. place, .. Keys(OldKey), .. retention]);
        Assert.Contains($"encrypted with the key {IdOf(OldKey)}", first);
        Assert.Empty(FilesWith("backup", Password, EntityKey, Topic));

        var target = await StartAsync("target", null);
        var before = Snapshot();
        foreach (var keys in new[] { [], Keys(NewKey) })
        {
            await FailsAsync(source, IdOf(OldKey), ["backup", .. place, .. keys]);
            await FailsAsync(source, IdOf(OldKey), ["backup", "--verify", .. place, .. keys]);
            await FailsAsync(target, IdOf(OldKey), ["restore", .. place, .. keys]);
        }

        Assert.Equal(before, Snapshot());
        await source.RunAsync(["backup", .. place, .. Keys(NewKey, OldKey)]);
        string[] point = kind == "--store" ? ["--point", Regex.Match(first, @"Restore point: (\S+)\.").Groups[1].Value] : [];
        await target.RunAsync(["restore", .. place, .. Keys(NewKey), .. point]);
        Assert.Equal(await source.ReadAllAsync(Topic), await target.ReadAllAsync(Topic));

        var largest = Directory.GetFiles(place[1], "*.batches", SearchOption.AllDirectories).MaxBy(path => new FileInfo(path).Length)!;
        var bytes = await File.ReadAllBytesAsync(largest);
        bytes[^100] ^= 1;
        await File.WriteAllBytesAsync(largest, bytes);
        await FailsAsync(source, "fails authentication", ["backup", "--verify", .. place, .. Keys(NewKey)]);
    }

    [Fact]
    public async Task A_scheduled_backup_uses_the_key_and_restores_only_into_a_cluster_that_has_it()
    {
        var store = Directory.CreateDirectory(PathOf("backup")).FullName;
        var source = await StartAsync(
            "source", OldKey, configure: options => options.Config("backup.store", store).Config("backup.interval", "200ms"));
        await AddServiceSecretsAsync(source);
        await ProduceAsync(source, 1);
        var points = CountPoints();
        await Eventually.Holds(() => CountPoints() >= points + 2);
        await source.Entry.KillAsync();
        Assert.Empty(FilesWith("backup", Topic));

        var target = await StartAsync("target", NewKey);
        string[] restore = ["restore", "--store", store, .. Keys(OldKey)];
        await FailsAsync(target, $"{IdOf(OldKey)}, which this cluster does not have", restore);
        Assert.Empty(await target.Admin.ListTopicsAsync());

        await RestartAsync(target.Entry, NewKey, OldKey);
        await target.RunAsync(restore);
        await UntilAllUseAsync(target, NewKey);
        await UseServiceSecretsAsync(target);

        int CountPoints() => Directory.GetFiles(store, "*Z-*.json", SearchOption.AllDirectories).Length;
    }

    /// <summary>The first release with encryption wrote the fixture. Never regenerate it.</summary>
    [Fact]
    public async Task A_format_2_backup_restores()
    {
        var target = await StartAsync("target", null);
        var fixture = Path.Combine(Checkout.Root, "tests/System/ActorBroker.Guarantees.Tests/Encryption/format-2");

        await target.RunAsync(
            ["restore", "--dir", fixture, "--config", "retention.ms=-1", .. Keys("HCaQE/CH8pxfNxjJyAyFRH125tBY9B7MUcjud7R7X9Y=")]);

        Assert.Equal("hi", await target.ReadAllAsync("t"));
    }

    private static async Task FailsAsync(Site site, string message, string[] arguments)
    {
        var (code, text) = await RunAsync([.. arguments, "--bootstrap-server", site.Kafka.BootstrapServers]);
        Assert.True(code == 1 && text.Contains(message, StringComparison.Ordinal), text);
    }

    private static async Task ProduceAsync(Site site, params int[] sizes)
    {
        await site.CreateTopicAsync(Topic);
        await using var producer = new KafkaProducer(new() { BootstrapServers = site.Kafka.BootstrapServers });
        foreach (var size in sizes)
        {
            await producer.ProduceAsync(new(Topic, null, Topic + Random.Shared.GetHexString(size)));
        }
    }

    private string[] Keys(params string[] keys)
    {
        var path = PathOf($"{Guid.NewGuid()}.keys");
        File.WriteAllLines(path, keys);
        return ["--keys-file", path];
    }

    private List<(string, DateTime)> Snapshot() =>
    [
        .. Directory.GetFiles(PathOf("backup"), "*", SearchOption.AllDirectories).Order()
            .Select(path => (path, File.GetLastWriteTimeUtc(path))),
    ];
}
