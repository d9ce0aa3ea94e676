namespace ActorBroker.Upgrade.Services;

/// <summary>A feature with stored state. A release processes its first round of input, and the build under test the second.</summary>
internal interface IKeptService
{
    string Name { get; }

    Task CreateAsync();

    /// <summary>Supplies the input of a round, counted from 1.</summary>
    Task WriteAsync(int round);

    /// <summary>Returns what users see of the feature, one fact in each line.</summary>
    Task<IEnumerable<string>> ReadAsync();

    /// <summary>Returns what <see cref="ReadAsync"/> must return once that number of rounds has been processed.</summary>
    IEnumerable<string> Expect(int rounds);
}
