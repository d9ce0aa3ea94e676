using System.Collections;
using System.Reflection;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Tests.Access;

internal static class ResponseErrors
{
    /// <summary>All error codes of a response, however deep.</summary>
    public static IEnumerable<ErrorCode> Of(object message)
    {
        foreach (var property in message.GetType().GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            var value = property.GetValue(message);
            var nested = value is IList list ? list.OfType<object>().Where(element => element.GetType().IsNested).SelectMany(Of) : [];
            foreach (var error in value is ErrorCode own ? nested.Append(own) : nested)
            {
                yield return error;
            }
        }
    }
}
