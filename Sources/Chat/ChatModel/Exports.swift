// The chat's model is written in the cluster's terms, such as slots, levels and errors.
@_exported public import ClusterModel
