using ActorBroker.Model;

namespace ActorBroker.Cli.Options;

/// <summary>Kafka's JSON files that name partitions: <c>{"partitions":[{"topic":"t","partition":0, …}]}</c>.</summary>
internal static class PartitionsFile
{
    /// <param name="read">Reads what the file says of a partition beside its name.</param>
    /// <exception cref="CommandException">The file is something else, or names a partition twice.</exception>
    public static Dictionary<TopicPartition, T> Read<T>(string path, Func<JsonInput, T> read, Func<string, string>? extract = null)
    {
        var found = new Dictionary<TopicPartition, T>();
        foreach (var element in JsonInput.Read(path, extract)["partitions"].Items())
        {
            var partition = new TopicPartition(element["topic"].Text().Trim(), element["partition"].Int32());
            if (!found.TryAdd(partition, read(element)))
            {
                throw CommandException.Usage($"{path}: {partition} is listed twice.");
            }
        }

        return found.Count > 0 ? found : throw CommandException.Usage($"{path} lists no partitions.");
    }
}
