namespace ActorBroker.Model.Options;

/// <summary>Compares MQTT topic filters.</summary>
internal static class MqttFilter
{
    /// <summary>Returns whether a filter matches a topic, or everything that another filter matches. $ has no special meaning.</summary>
    public static bool Covers(ReadOnlySpan<char> filter, ReadOnlySpan<char> other) => Compare(filter, other, isMutual: false);

    /// <summary>Returns whether some topic matches both filters. $ has no special meaning.</summary>
    public static bool Overlaps(ReadOnlySpan<char> filter, ReadOnlySpan<char> other) => Compare(filter, other, isMutual: true);

    private static bool Compare(ReadOnlySpan<char> left, ReadOnlySpan<char> right, bool isMutual)
    {
        while (left is not "#")
        {
            if (right is "#")
            {
                return isMutual;
            }

            var (leftEnd, rightEnd) = (left.IndexOf('/'), right.IndexOf('/'));
            var leftLevel = leftEnd < 0 ? left : left[..leftEnd];
            var rightLevel = rightEnd < 0 ? right : right[..rightEnd];
            if (!(leftLevel is "+" || (isMutual && rightLevel is "+") || leftLevel.SequenceEqual(rightLevel)))
            {
                return false;
            }

            if (leftEnd < 0 || rightEnd < 0)
            {
                // # also matches its parent.
                return leftEnd == rightEnd || (leftEnd >= 0 ? left[(leftEnd + 1)..] is "#" : isMutual && right[(rightEnd + 1)..] is "#");
            }

            left = left[(leftEnd + 1)..];
            right = right[(rightEnd + 1)..];
        }

        return true;
    }
}
