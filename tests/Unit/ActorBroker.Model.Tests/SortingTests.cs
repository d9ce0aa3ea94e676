namespace ActorBroker.Model.Tests;

public sealed class SortingTests
{
    [Fact]
    public void SortedBy_returns_a_copy_in_ordinal_order()
    {
        string[] names = ["b", "a", "C"];

        Assert.Equal(["C", "a", "b"], names.SortedBy(static name => name));
        Assert.Equal(["b", "a", "C"], names);
    }
}
