using ActorBroker.Diagnosis;
using ActorBroker.Model.Options;

namespace ActorBroker.Tests.Diagnosis;

public sealed class NodeChecksTests
{
    [Fact]
    public void Nothing_is_wrong_with_the_defaults() => Assert.Empty(NodeChecks.Of(new BrokerOptions(), 1_048_576, static _ => 1L << 40));

    [Fact]
    public void Settings_that_contradict_one_another_are_named()
    {
        var options = new BrokerOptions
        {
            Topics = new TopicOptions { Defaults = new Dictionary<string, string> { ["min.insync.replicas"] = "2" } },
            Transactions = new TransactionOptions { StateTopicMinInSyncReplicas = 2 },
        };

        Assert.Equal(
            [
                "new topics have only 1 replica(s), although min.insync.replicas is 2",
                "__transaction_state has 1 replica(s), but transactions need 2 in sync",
            ],
            NodeChecks.Of(options, null, static _ => null).Select(static finding => finding.What));
    }

    [Fact]
    public void Few_files_and_a_full_disk_are_named()
    {
        var found = NodeChecks.Of(new BrokerOptions { Storage = new StorageOptions { DataDirs = ["/data"] } }, 2_500, static _ => 10);

        Assert.Equal(
            [
                "the process is limited to 2500 open files and sockets, which is enough for only 300 clients",
                "/data has 10 bytes free, and writes are rejected below 67108864 bytes",
            ],
            found.Select(static finding => finding.What));
    }
}
