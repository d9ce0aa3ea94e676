using System.Text;
using System.Text.RegularExpressions;

namespace ActorBroker.Model.Access;

/// <summary>What stands for a match, as Java writes it: <c>$1</c> or <c>${name}</c> for a group, a backslash before what is meant as it stands.</summary>
internal static class JavaReplacement
{
    /// <summary>The longest number that is a group counts. A group that is not there is text.</summary>
    public static string Expand(string replacement, Match match)
    {
        var result = new StringBuilder();
        for (var i = 0; i < replacement.Length; i++)
        {
            if (replacement[i] == '\\' && i + 1 < replacement.Length)
            {
                result.Append(replacement[++i]);
            }
            else if (replacement[i] == '$' && ReadGroup(replacement, match, i + 1, out var length) is { } group)
            {
                result.Append(group.Value);
                i += length;
            }
            else
            {
                result.Append(replacement[i]);
            }
        }

        return result.ToString();
    }

    private static Group? ReadGroup(string replacement, Match match, int start, out int length)
    {
        if (replacement.AsSpan(start).StartsWith('{') && replacement.IndexOf('}', start) is > 0 and var end)
        {
            length = end - start + 1;
            return match.Groups.TryGetValue(replacement[(start + 1)..end], out var named) ? named : null;
        }

        var (number, found) = (0, -1);
        length = 0;
        for (var i = start; i < replacement.Length && char.IsAsciiDigit(replacement[i]); i++)
        {
            number = (10 * number) + (replacement[i] - '0');
            if (number >= match.Groups.Count || !char.IsAsciiDigit(match.Groups[number].Name[0]))
            {
                break;
            }

            (found, length) = (number, i - start + 1);
        }

        return found < 0 ? null : match.Groups[found];
    }
}
