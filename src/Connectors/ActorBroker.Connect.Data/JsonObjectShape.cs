namespace ActorBroker.Connect.Data;

/// <summary>The member names of a JSON object, with the place of each in its map. A topic repeats a few shapes.</summary>
/// <param name="Names">The distinct names, in the order of the text.</param>
/// <param name="Places">For each name, its index in <see cref="JavaHashOrder"/>.</param>
internal sealed record JsonObjectShape(string[] Names, int[] Places)
{
    private const int MaxMembers = 128;
    private const int MaxNameLength = 128;

    public static JsonObjectShape Empty { get; } = new([], []);

    /// <summary>Returns the shape of a map that is still in the order of its text, or <see cref="Empty"/> if it is too large.</summary>
    public static JsonObjectShape Of(ConnectMap map)
    {
        if (map.Count > MaxMembers || map.Any(static entry => ((string)entry.Key!).Length > MaxNameLength))
        {
            return Empty;
        }

        var ordered = JavaHashOrder.Apply(map.Copy()).Select(static entry => (string)entry.Key!).ToList();
        string[] names = [.. map.Select(static entry => (string)entry.Key!)];
        return new(names, Array.ConvertAll(names, ordered.IndexOf));
    }
}
