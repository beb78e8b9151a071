package secret

var PrivateMode = private
