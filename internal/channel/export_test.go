package channel

var WithoutLinks = withoutLinks
