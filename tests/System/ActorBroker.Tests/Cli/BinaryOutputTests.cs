using ActorBroker.Cli;
using ActorBroker.Client;

namespace ActorBroker.Tests.Cli;

public sealed class BinaryOutputTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task Consume_prints_bytes_that_are_not_utf8_unchanged()
    {
        byte[] binary = [0xFF, 0x00, 0xC3];
        await node.Run("", "topics", "--create", "--topic", "raw", "--partitions", "1");
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Address });
        await producer.ProduceAsync(new ProducerRecord("raw", "a", "é"));
        await producer.ProduceAsync(new ProducerRecord("raw", "b", "") with { Value = new ReadOnlyMemory<byte>(binary) });
        using var output = new MemoryStream();
        await using var writer = new StreamWriter(output);
        var context = new CommandContext(static () => Stream.Null, writer, TextWriter.Null, IsTerminal: false, InputIsTerminal: false);
        string[] args =
        [
            "consume", "--bootstrap-server", node.Address, "--topic", "raw", "--from-beginning", "--max-messages", "2",
            "--timeout-ms", "20000", "--property", "print.key=true", "--property", "key.separator=§",
        ];

        Assert.Equal(0, await CommandLine.RunAsync(args, context));

        byte[] expected = [.. "a§é\nb§"u8, .. binary, (byte)'\n'];
        Assert.Equal(expected, output.ToArray());
    }
}
