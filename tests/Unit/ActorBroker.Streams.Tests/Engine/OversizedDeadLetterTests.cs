namespace ActorBroker.Streams.Tests;

public sealed class OversizedDeadLetterTests
{
    [Fact]
    public void The_error_names_the_input_record_and_the_limit()
    {
        var builder = new StreamBuilder();
        builder.Stream<string, int[]>("in").To("out");
        using var driver = new TopologyTestDriver(builder.Build(), new() { DeadLetterTopic = "dead" });

        var error = Assert.Throws<StreamsException>(() => driver.Write("in", "k", new string('x', 1 << 20)));

        Assert.Contains("topic in, partition 0, offset 0", error.Message);
        Assert.Contains("max.request.size", error.Message);
    }
}
