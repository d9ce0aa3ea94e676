using RabbitMQ.Client;

namespace ActorBroker.Guarantees.Tests.Teams;

[Trait("Category", "Slow")]
public sealed class RestoredLimitTests : TeamTest, IDisposable
{
    private readonly DirectoryInfo backup = Directory.CreateTempSubdirectory("teams-backup");

    public void Dispose() => backup.Delete(recursive: true);

    [Theory]
    [InlineData("--keep-offsets")]
    [InlineData("--renumber")]
    public async Task Restored_topics_and_queues_count_against_their_creator(string method)
    {
        await DeclareAsync(Red, "red.jobs");
        await SendAsync(Red, "", "red.jobs", "job");
        await RunAsync("backup", "--dir", backup.FullName);
        await Red.QueueDeleteAsync("red.jobs");
        await Site.Admin.DeleteTopicsAsync(["red.events"]);

        await RunAsync("restore", "--dir", backup.FullName, "--topic", "red.events", "--topic", "queue.red.jobs", method);

        Assert.Equal(2, await UsageAsync("max_partitions"));
    }
}
