using ActorBroker.Model.Security;

namespace ActorBroker.Guarantees.Tests.Encryption;

[Trait("Category", "Slow")]
public sealed class FailedStartTests : SecretSite
{
    [Fact]
    public async Task A_start_with_a_wrong_key_keeps_the_record_of_a_clean_shutdown()
    {
        var site = await StartAsync("data", OldKey);
        await site.Entry.EndAsync(closesLogs: true);
        var marker = Assert.Single(ReadMarkers());

        await Assert.ThrowsAsync<EncryptionException>(() => RestartAsync(site.Entry, NewKey));

        Assert.Equal([marker], ReadMarkers());
    }

    private IEnumerable<string> ReadMarkers() =>
        Directory.GetFiles(PathOf("data"), ".kafka_cleanshutdown", SearchOption.AllDirectories).Select(File.ReadAllText);
}
