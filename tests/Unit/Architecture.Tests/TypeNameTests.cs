namespace Architecture.Tests;

/// <summary>One name, one thing. The client has Kafka's names, which its users know, whatever the broker's rooms call their own.</summary>
public sealed class TypeNameTests
{
    private const string Client = "ActorBroker.Client";

    /// <summary>The namespaces that declare a type of a name, where there are several.</summary>
    private static readonly Dictionary<string, List<string>> Doubled = SourceFile.Rooms.SelectMany(static file => file.Types.Select(type => (type.Name, file.Namespace))).Distinct()
        .GroupBy(static type => type.Name, static type => type.Namespace).Where(static name => name.Count() > 1).ToDictionary(static name => name.Key, static name => name.ToList());

    [Fact]
    public void No_two_types_of_the_broker_have_one_name() =>
        Assert.Empty(Doubled.Where(static name => name.Value.Count(static declaring => declaring != Client) > 1).Select(static name => $"{name.Key}: {string.Join(", ", name.Value)}"));

    [Fact]
    public void No_file_sees_two_types_of_one_name() =>
        Assert.Empty(SourceFile.All.SelectMany(static file => Doubled.Where(name => name.Value.Count(file.Sees) > 1).Select(name => $"{file.Path}: {name.Key}")));
}
