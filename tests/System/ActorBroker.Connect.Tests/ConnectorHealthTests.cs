using ActorBroker.Diagnosis;

namespace ActorBroker.Connect.Tests;

public sealed class ConnectorHealthTests
{
    [Theory]
    [InlineData("RUNNING", 2)]
    [InlineData("FAILED", 1)]
    public void Each_problem_is_a_finding_but_a_stack_trace_is_one(string state, int findings) =>
        Assert.Equal(findings, ConnectorHealth.Of([new("shop", "0", state, "d.a: It was truncated.\nd.b: It was dropped.")]).Count());
}
