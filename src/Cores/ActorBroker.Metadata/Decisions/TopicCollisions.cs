using ActorBroker.Model;

namespace ActorBroker.Metadata.Decisions;

/// <summary>Finds topics whose names differ from a new name only in '.' and '_'.</summary>
internal static class TopicCollisions
{
    /// <summary>Returns the name of such a topic, or null.</summary>
    /// <param name="name">A name that is not in the image.</param>
    public static string? Find(ClusterImage image, string name)
    {
        int[] separators = [.. Enumerable.Range(0, name.Length).Where(index => name[index] is '.' or '_')];

        // Comparing each new name with every topic is quadratic, and most names have far fewer spellings than a large cluster has topics.
        return Math.Pow(2, separators.Length) <= image.Topics.Count
            ? Spellings(name, separators).FirstOrDefault(image.Topics.ContainsKey)
            : image.Topics.Keys.FirstOrDefault(other => TopicName.Collides(other, name));
    }

    private static IEnumerable<string> Spellings(string name, int[] separators)
    {
        var spelling = name.ToCharArray();
        for (var choice = 0; choice < 1 << separators.Length; choice++)
        {
            for (var bit = 0; bit < separators.Length; bit++)
            {
                spelling[separators[bit]] = (choice & (1 << bit)) == 0 ? '.' : '_';
            }

            yield return new string(spelling);
        }
    }
}
